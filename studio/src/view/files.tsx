/** Opens a recording or scenario from a file picker or by drag and drop. */

import { useEffect, useRef, useState } from "preact/hooks";
import type { Store } from "../studio";

export function Files({ openFile }: Pick<Store, "openFile">) {
  const input = useRef<HTMLInputElement>(null);
  const [isDragging, setDragging] = useState(false);
  // Register the listeners once, and call the latest callback through a ref.
  const open = useRef(openFile);
  open.current = openFile;
  useEffect(() => {
    const [end, options] = [new AbortController(), () => ({ signal: end.signal })];
    const hasFile = (event: DragEvent) => Boolean(event.dataTransfer?.types.includes("Files"));
    const over = (event: DragEvent) => {
      if (!hasFile(event)) return;
      event.preventDefault();
      setDragging(true);
    };
    const leave = (event: DragEvent) => event.relatedTarget === null && setDragging(false);
    const drop = (event: DragEvent) => {
      if (!hasFile(event)) return;
      event.preventDefault();
      setDragging(false);
      const file = event.dataTransfer?.files[0];
      if (file) open.current(file);
    };
    document.addEventListener("dragover", over, options());
    document.addEventListener("dragleave", leave, options());
    document.addEventListener("drop", drop, options());
    return () => end.abort();
  }, []);
  return (
    <>
      <button
        type="button"
        title="Open a recording or scenario, or drop it onto the window"
        onClick={() => input.current?.click()}
      >
        Open file
      </button>
      <input
        ref={input}
        type="file"
        hidden
        aria-label="Recording or scenario file"
        onChange={({ currentTarget }) => {
          const file = currentTarget.files?.[0];
          // Allow the same file to be selected again.
          currentTarget.value = "";
          if (file) openFile(file);
        }}
      />
      {isDragging && <p class="drop-overlay">Drop a recording or a scenario</p>}
    </>
  );
}
