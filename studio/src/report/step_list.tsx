/** The list of steps. */

import { useLayoutEffect, useRef } from "preact/hooks";
import { Badge } from "../ui";
import { count, place, seconds } from "./format";
import { carries, passesLostRecords } from "./highlight";
import type { Finding } from "./history";
import { laneName, type Step } from "./steps";
import { StepSymbol } from "./timeline";

/** The list shows the page of the selected step, and the pages before and after it. */
const PAGE = 100;

interface Props {
  steps: Step[];
  index: number;
  finding: Finding | null;
  onSelect: (step: Step) => void;
}

export function StepList({ steps, index, finding, onSelect }: Props) {
  const list = useRef<HTMLOListElement>(null);
  const current = Math.max(0, index);
  const from = Math.max(0, Math.floor(current / PAGE) - 1) * PAGE;
  const to = Math.min(steps.length, from + 3 * PAGE);
  useLayoutEffect(() => {
    const [element, row] = [list.current, list.current?.querySelector<HTMLElement>(`[data-index="${current}"]`)];
    if (!element || !row) return;
    if (element.contains(document.activeElement)) row.focus({ preventScroll: true });
    // `scrollIntoView` would scroll the page too.
    const top = row.offsetTop - element.scrollTop;
    if (top < 0 || top + row.offsetHeight > element.clientHeight) {
      element.scrollTop = row.offsetTop - (element.clientHeight - row.offsetHeight) * 0.7;
    }
  }, [current]);
  const onKeyDown = (event: KeyboardEvent) => {
    const step = steps[current + ({ ArrowUp: -1, ArrowDown: 1 }[event.key] ?? Number.NaN)];
    if (!step) return;
    event.preventDefault();
    onSelect(step);
  };
  const more = (step: Step | undefined, text: string) =>
    step && (
      <li>
        <button type="button" class="report-more" onClick={() => onSelect(step)}>
          {text}
        </button>
      </li>
    );
  return (
    <ol ref={list} class="report-steps card" aria-label="Steps">
      {more(steps[from - 1], count(from, "earlier step"))}
      {steps.slice(from, to).map((step, at) => (
        <li key={step.id}>
          <button
            type="button"
            class={`report-step report-step-${step.kind}`}
            data-index={from + at}
            data-related={(step.request && carries(step.request, finding)) || undefined}
            aria-current={from + at === current ? "step" : undefined}
            tabIndex={from + at === current ? 0 : -1}
            onClick={() => onSelect(step)}
            onKeyDown={onKeyDown}
          >
            <time class="quiet">{seconds(step.start_ms)}</time>
            <StepSymbol step={step} />
            <span class="report-step-text">
              {step.kind === "request" && <b>{laneName(step.lane)} </b>}
              {step.kind === "action" ? <code>{step.text}</code> : step.text}
              {step.request && passesLostRecords(step.request, finding) && (
                <>
                  {" "}
                  <Badge tone="bad">passes lost records</Badge>
                </>
              )}
              {step.source && <small title={step.source.file}> {place(step.source)}</small>}
            </span>
          </button>
        </li>
      ))}
      {more(steps[to], count(steps.length - to, "later step"))}
    </ol>
  );
}
