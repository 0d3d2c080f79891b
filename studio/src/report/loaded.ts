/** A hook for values that are decoded on demand. */

import { useEffect, useState } from "preact/hooks";

export interface Loaded<T> {
  value?: T;
  error?: string;
  /** Whether `value` belongs to an earlier `load`. It is kept so that the view does not flicker. */
  isStale: boolean;
}

/** Calls `load` whenever it changes, and returns its latest result. */
export function useLoaded<T>(load: () => Promise<T>): Loaded<T> {
  const [result, setResult] = useState<{ value?: T; error?: string; of?: unknown }>({});
  useEffect(() => {
    let isCurrent = true;
    load().then(
      (value) => isCurrent && setResult({ value, of: load }),
      (error: Error) => isCurrent && setResult({ error: error.message, of: load }),
    );
    return () => {
      isCurrent = false;
    };
  }, [load]);
  return { value: result.value, error: result.error, isStale: result.of !== load };
}
