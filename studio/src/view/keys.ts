/** Global keyboard shortcuts. */

import { useEffect, useRef } from "preact/hooks";

/** Elements that handle keys themselves. */
const FIELDS = "input, select, textarea";

/** Handles key presses, except in form fields and in elements that match `others`. */
export function useKeys(moves: Record<string, () => void>, others = FIELDS): void {
  // Register the listener once, and call the latest handlers through a ref.
  const now = useRef(moves);
  now.current = moves;
  useEffect(() => {
    const listen = (event: KeyboardEvent) => {
      const move = now.current[event.key];
      const place = event.target as HTMLElement;
      if (!move || event.altKey || event.ctrlKey || event.metaKey || place.closest(`${FIELDS}, ${others}`)) return;
      event.preventDefault();
      move();
    };
    document.addEventListener("keydown", listen);
    return () => document.removeEventListener("keydown", listen);
  }, [others]);
}
