/** The Explain button of a partition or group, and the resulting explanation. */

import { useEffect, useRef, useState } from "preact/hooks";
import type { Explanation, Question } from "../engine/moment";
import type { Store } from "../studio";

/** The debounce delay in milliseconds, so that steps the user skips through are not explained. */
const DEBOUNCE_MS = 150;

interface Props {
  /** The name of the partition or group. */
  name: string;
  /** The questions, keyed by heading. */
  questions: Record<string, Question>;
  /** The state to explain. The explanation is reloaded when it changes. */
  state: object;
  ask: Store["why"];
}

export function Why({ name, questions, state, ask }: Props) {
  const [isOpen, setOpen] = useState(false);
  const [answer, setAnswer] = useState<{ reasons: Explanation[]; error?: string } | null>(null);
  const panel = useRef<HTMLDivElement>(null);
  const now = useRef({ ask, questions });
  now.current = { ask, questions };
  useEffect(() => {
    if (!isOpen) return setAnswer(null);
    let isStale = false;
    const timer = window.setTimeout(async () => {
      const { ask, questions } = now.current;
      const asked = ask(Object.values(questions)).then((reasons) => ({ reasons }));
      const found = await asked.catch((error: Error) => ({ reasons: [], error: error.message }));
      if (!isStale) setAnswer(found);
    }, DEBOUNCE_MS);
    return () => {
      isStale = true;
      window.clearTimeout(timer);
    };
  }, [isOpen, state]);
  const isLoaded = answer !== null;
  useEffect(() => {
    if (isLoaded) panel.current?.scrollIntoView({ block: "nearest" });
  }, [isLoaded]);
  return (
    <div class="why">
      <button type="button" aria-expanded={isOpen} aria-label={`Explain ${name}`} onClick={() => setOpen(!isOpen)}>
        Explain
      </button>
      {answer && (
        <div ref={panel}>
          {answer.error && <p>{answer.error}</p>}
          {answer.reasons.map((sentences, index) => (
            <section key={Object.keys(questions)[index]}>
              <h4>{Object.keys(questions)[index]}</h4>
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

/** Returns the questions for a partition. */
export function about(partition: string): Record<string, Question> {
  return {
    Leader: { partition, about: "leader" },
    ISR: { partition, about: "isr" },
    "High watermark": { partition, about: "high-watermark" },
  };
}
