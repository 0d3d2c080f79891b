/** Plays a task: the learner acts on the cluster, and gets a sentence of feedback after each action. */

import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { ScenarioSource } from "../engine/scenario_source";
import { Callout, Icon } from "../ui";
import { isEmbedded } from "../view/embed";
import { type Attempt, attempt, isPossible, rejection, replay } from "./attempt";
import type { Action, Task } from "./chapters";
import { inspector, type PlayerProps, ScenarioButton, StagePlaceholder, useScrollToStage } from "./player";
import { Prose } from "./prose";
import { Stage } from "./stage";

const lastEntry = ({ run }: Attempt): number => run.steps.length - 1;

const initial = (current: Attempt): Attempt => (current.previous ? initial(current.previous) : current);

interface Shown {
  current: Attempt;
  isForward: boolean;
  /** The reason that a link's actions were not all replayed. */
  linkProblem?: string | null;
}

export function TaskPlayer({ task, engine, terms, next, start, onMove, onComplete }: PlayerProps & { task: Task }) {
  const source = useMemo(() => new ScenarioSource(engine), [engine]);
  const [shown, setShown] = useState<Shown>();
  const [isBusy, setBusy] = useState(true);
  const [error, setError] = useState<string | null>(null);
  const feedback = useRef<HTMLDivElement>(null);
  const current = shown?.current;

  const load = async (work: () => Promise<Shown>) => {
    setBusy(true);
    setError(null);
    try {
      setShown(await work());
    } catch (error) {
      setError(rejection(error as Error));
    } finally {
      setBusy(false);
    }
  };
  const act = (previous: Attempt, action: Action) =>
    load(async () => {
      const current = await attempt(source, task, { previous, action });
      if (current.feedback === null) onComplete();
      return { current, isForward: true };
    });
  useEffect(() => {
    const controller = new AbortController();
    load(async () => {
      const { current, problem } = await replay(source, task, start.actions, controller.signal);
      return { current, isForward: false, linkProblem: problem };
    });
    return () => controller.abort();
  }, [task]);
  useLayoutEffect(() => {
    if (current) onMove({ actions: current.actions.map((action) => task.actions.indexOf(action)) });
  }, [current]);
  useScrollToStage([Boolean(current)]);
  // On a phone, the actions and their feedback are more important than the clients.
  useLayoutEffect(() => {
    if (!isEmbedded()) feedback.current?.scrollIntoView({ block: "nearest" });
  }, [Boolean(current)]);
  const goBack = (to: Attempt | null | undefined) => {
    if (!to || isBusy) return;
    setError(null);
    setShown({ current: to, isForward: false });
  };

  return (
    <div class="course-player">
      <section class="card course-story" aria-label="Task" aria-busy={isBusy}>
        <div class="course-story-text">
          <p class="eyebrow">Your turn</p>
          <h3>Task</h3>
          <div class="stack">
            <Prose html={task.text} />
            <fieldset class="course-actions">
              <legend class="visually-hidden">Actions</legend>
              {task.actions.map((action) => {
                // A disabled button would lose the focus.
                const previous = current && isPossible(action, current) ? current : null;
                return (
                  <button
                    key={action.label}
                    type="button"
                    aria-disabled={!previous}
                    onClick={() => previous && !isBusy && act(previous, action)}
                  >
                    {action.label}
                  </button>
                );
              })}
            </fieldset>
            <div class="course-feedback" role="status" ref={feedback}>
              {shown && <Feedback shown={shown} error={error} />}
            </div>
            <div class="row">
              <button
                type="button"
                class="small"
                disabled={!current?.previous}
                onClick={() => goBack(current?.previous)}
              >
                Undo
              </button>
              <button
                type="button"
                class="small"
                disabled={!current?.previous}
                onClick={() => goBack(current && initial(current))}
              >
                Restart
              </button>
            </div>
            <details class="course-solution">
              <summary>Show a solution</summary>
              <ol>
                {task.solution.map((label, index) => (
                  <li key={index}>{label}</li>
                ))}
              </ol>
            </details>
          </div>
        </div>
        <div class="course-controls">
          <ScenarioButton text={current?.text ?? task.setup} at={current ? lastEntry(current) : 0} />
          <a class={current?.feedback === null ? "button primary" : "button"} href={next.href}>
            {next.label}
            <Icon name="arrow-right" />
          </a>
        </div>
      </section>
      {shown && current ? (
        <Stage
          run={current.run}
          inspector={inspector(engine, current.text, lastEntry(current))}
          from={lastEntry(current.previous ?? current)}
          to={lastEntry(current)}
          isAnimated={shown.isForward}
          subject={task.subject}
          terms={new Set(terms)}
        />
      ) : (
        <StagePlaceholder error={error} />
      )}
    </div>
  );
}

function Feedback({ shown: { current, linkProblem }, error }: { shown: Shown; error: string | null }) {
  if (error !== null) {
    return (
      <Callout tone="warn" title="That is not possible right now.">
        {error}
      </Callout>
    );
  }
  if (linkProblem) {
    return (
      <Callout tone="warn" title="The link could not be opened completely.">
        {linkProblem}
      </Callout>
    );
  }
  if (current.feedback === null) {
    return (
      <Callout tone="good" title="Task complete.">
        {!current.meetsGoal && "You reached the goal with an earlier action."}
      </Callout>
    );
  }
  return <Callout title="Not yet.">{current.feedback}</Callout>;
}
