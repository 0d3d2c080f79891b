/** The Explain button of a partition or group, and the resulting explanation. */

import { useEffect, useRef, useState } from "preact/hooks";
import type { ExplainQuery, Explanation } from "../engine/step_details";
import type { Store } from "../studio";

/** The debounce delay in milliseconds, so that steps the user skips through are not explained. */
const DEBOUNCE_MS = 150;

interface Props {
  /** The name of the partition or group. */
  name: string;
  /** The queries, keyed by heading. */
  queries: Record<string, ExplainQuery>;
  /** The state to explain. The explanation is reloaded when it changes. */
  state: object;
  explain: Store["why"];
}

export function Why({ name, queries, state, explain }: Props) {
  const [isOpen, setOpen] = useState(false);
  const [result, setResult] = useState<{ reasons: Explanation[]; error?: string } | null>(null);
  const panel = useRef<HTMLDivElement>(null);
  const now = useRef({ explain, queries });
  now.current = { explain, queries };
  useEffect(() => {
    if (!isOpen) return setResult(null);
    let isStale = false;
    const timer = window.setTimeout(async () => {
      const { explain, queries } = now.current;
      const pending = explain(Object.values(queries)).then((reasons) => ({ reasons }));
      const found = await pending.catch((error: Error) => ({ reasons: [], error: error.message }));
      if (!isStale) setResult(found);
    }, DEBOUNCE_MS);
    return () => {
      isStale = true;
      window.clearTimeout(timer);
    };
  }, [isOpen, state]);
  const isLoaded = result !== null;
  useEffect(() => {
    if (isLoaded) panel.current?.scrollIntoView({ block: "nearest" });
  }, [isLoaded]);
  return (
    <div class="why">
      <button type="button" aria-expanded={isOpen} aria-label={`Explain ${name}`} onClick={() => setOpen(!isOpen)}>
        Explain
      </button>
      {result && (
        <div ref={panel}>
          {result.error && <p>{result.error}</p>}
          {result.reasons.map((sentences, index) => (
            <section key={Object.keys(queries)[index]}>
              <h4>{Object.keys(queries)[index]}</h4>
              {sentences.map((sentence) => (
                <p key={sentence}>{sentence}</p>
              ))}
            </section>
          ))}
        </div>
      )}
    </div>
  );
}

/** Returns the queries for a partition. */
export function about(partition: string): Record<string, ExplainQuery> {
  return {
    Leader: { partition, about: "leader" },
    ISR: { partition, about: "isr" },
    "High watermark": { partition, about: "high-watermark" },
  };
}
