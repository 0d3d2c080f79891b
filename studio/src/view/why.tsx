/** The Explain button of a partition or group, and the resulting explanation. */

import { useEffect, useRef, useState } from "preact/hooks";
import type { Question, Reasons } from "../engine/moment";
import type { Desk } from "../studio";

/** The debounce delay in milliseconds, so that steps the user skips through are not explained. */
const REST = 150;

interface Props {
  /** The name of the partition or group. */
  name: string;
  /** The questions, keyed by heading. */
  questions: Record<string, Question>;
  /** The state to explain. The explanation is reloaded when it changes. */
  state: object;
  ask: Desk["why"];
}

export function Why({ name, questions, state, ask }: Props) {
  const [isOpen, setOpen] = useState(false);
  const [answer, setAnswer] = useState<{ reasons: Reasons[]; trouble?: string } | null>(null);
  const told = useRef<HTMLDivElement>(null);
  const now = useRef({ ask, questions });
  now.current = { ask, questions };
  useEffect(() => {
    if (!isOpen) return setAnswer(null);
    let isOld = false;
    const timer = window.setTimeout(async () => {
      const { ask, questions } = now.current;
      const asked = ask(Object.values(questions)).then((reasons) => ({ reasons }));
      const found = await asked.catch((error: Error) => ({ reasons: [], trouble: error.message }));
      if (!isOld) setAnswer(found);
    }, REST);
    return () => {
      isOld = true;
      window.clearTimeout(timer);
    };
  }, [isOpen, state]);
  const isTold = answer !== null;
  useEffect(() => {
    if (isTold) told.current?.scrollIntoView({ block: "nearest" });
  }, [isTold]);
  return (
    <div class="why">
      <button type="button" aria-expanded={isOpen} aria-label={`Explain ${name}`} onClick={() => setOpen(!isOpen)}>
        Explain
      </button>
      {answer && (
        <div ref={told}>
          {answer.trouble && <p>{answer.trouble}</p>}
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
