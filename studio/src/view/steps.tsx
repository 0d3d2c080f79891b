/** The clickable list of scenario steps. */

import { useEffect, useRef } from "preact/hooks";
import { MARKS, marks } from "../model/marks";
import { noteText, openQuestion } from "../model/notes";
import { type Run, type TimelineEntry, time } from "../model/report";
import { NoteText, paragraphs } from "./note_text";

interface Props {
  run: Run;
  at: number;
  isTitled?: boolean;
  /** Returns the text to show in place of a step's line, if there is one. */
  describe?: (text: string) => string | null;
  onGo: (to: number) => void;
}

export function Steps({ run, at, isTitled = true, describe, onGo }: Props) {
  const current = useRef<HTMLButtonElement>(null);
  useEffect(() => {
    const button = current.current;
    const list = button?.closest("nav");
    // Keep the focus in the list during keyboard navigation.
    if (list?.contains(document.activeElement)) button?.focus({ preventScroll: true });
    if (!button || !list || list.scrollHeight <= list.clientHeight) return;
    list.scrollTo({ top: button.offsetTop - list.clientHeight / 3 });
  }, [at, run]);
  // What follows a question would reveal its answer.
  const question = openQuestion(run, at);
  return (
    <nav class="steps" aria-label="Steps">
      {isTitled && <h2>{run.title}</h2>}
      <ol>
        {run.steps.map((entry, index) => (
          <li key={index} class={entry.kind}>
            <button
              type="button"
              ref={index === at ? current : undefined}
              aria-current={index === at ? "step" : undefined}
              tabIndex={index === at ? 0 : -1}
              class={index > at ? "later" : ""}
              onClick={() => onGo(index)}
            >
              {entry.kind === "note" ? (
                <Prose text={index > question ? hiddenNote(entry) : noteText(entry, index < at)} />
              ) : (
                <Line entry={entry} describe={describe} hidesOutcome={index > question} />
              )}
            </button>
          </li>
        ))}
      </ol>
    </nav>
  );
}

const hiddenNote = ({ question }: TimelineEntry): string => (question ? `Predict: ${question.text}` : "…");

/** Renders a note's paragraphs. */
function Prose({ text }: { text: string }) {
  return (
    <>
      {paragraphs(text).map((paragraph) => (
        <span key={paragraph} class="prose">
          <NoteText text={paragraph} />
        </span>
      ))}
    </>
  );
}

interface LineProps extends Pick<Props, "describe"> {
  entry: TimelineEntry;
  hidesOutcome: boolean;
}

function Line({ entry, describe, hidesOutcome }: LineProps) {
  const found = hidesOutcome ? [] : marks(entry);
  const block = hidesOutcome && entry.kind === "expectation" ? [] : entry.block;
  return (
    <>
      {entry.kind === "event" ? entry.text : (describe?.(entry.text) ?? <code>{entry.text}</code>)}
      {found.map((mark) => (
        <span
          key={mark}
          class={`sign ${mark}`}
          title={MARKS[mark].description}
          role="img"
          aria-label={MARKS[mark].description}
        >
          {MARKS[mark].sign}
        </span>
      ))}
      <small>{time(entry.at_ms)}</small>
      {block.length > 0 && <pre>{block.join("\n")}</pre>}
    </>
  );
}
