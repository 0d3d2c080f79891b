/** The Explain button of a partition or group, and the resulting explanation. */

import { useEffect, useRef, useState } from "preact/hooks";
import type { ExplainQuery, Explanation } from "../engine/step_details";
import type { Store } from "../studio";
import { useLoaded } from "./loaded";

interface Props {
  /** The name of the partition or group. */
  name: string;
  /** The queries, keyed by heading. */
  queries: Record<string, ExplainQuery>;
  /** The state to explain. The explanation is reloaded when it changes. */
  state: object;
  explain: Store["why"];
}

export function Why({ name, ...reasons }: Props) {
  const [isOpen, setOpen] = useState(false);
  return (
    <div class="why">
      <button type="button" aria-expanded={isOpen} aria-label={`Explain ${name}`} onClick={() => setOpen(!isOpen)}>
        Explain
      </button>
      {isOpen && <Reasons {...reasons} scrollsIntoView />}
    </div>
  );
}

export function Reasons({
  queries,
  state,
  explain,
  scrollsIntoView,
}: Omit<Props, "name"> & { scrollsIntoView?: boolean }) {
  const panel = useRef<HTMLDivElement>(null);
  const { value: result } = useLoaded<{ reasons: Explanation[]; error?: string }>(state, () =>
    explain(Object.values(queries)).then(
      (reasons) => ({ reasons }),
      (error: Error) => ({ reasons: [], error: error.message }),
    ),
  );
  const isLoaded = result !== undefined;
  useEffect(() => {
    if (isLoaded && scrollsIntoView) panel.current?.scrollIntoView({ block: "nearest" });
  }, [isLoaded]);
  if (!result) return null;
  return (
    <div ref={panel}>
      {result.error && <p>{result.error}</p>}
      {result.reasons.map((sentences, index) => (
        <section key={Object.keys(queries)[index]}>
          <h4>{Object.keys(queries)[index]}</h4>
          {sentences.map(({ text }) => (
            <p key={text}>{text}</p>
          ))}
        </section>
      ))}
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
