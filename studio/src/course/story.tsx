/** The text next to the stage of a scene or a lesson: the progress, a caption, a question and the controls. */

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Icon } from "../ui";
import { isEmbedded } from "../view/embed";
import { useKeys } from "../view/keys";
import { reducedMotion } from "../view/motion";
import type { Beat, Choice } from "./chapters";
import { useScrollToStage } from "./player";
import type { Markup } from "./prose";
import { Ask, PendingVerdict, Verdict } from "./question";

interface Props {
  title: string;
  beats: Pick<Beat, "caption" | "question">[];
  at: number;
  markup: Markup;
  /** Whether the cluster is running. */
  isReady: boolean;
  /** Whether the stage has finished the animation of this beat. */
  isSettled: boolean;
  onGo: (to: number) => void;
  /** Errors to display above the caption. */
  alerts?: ComponentChildren;
  /** The buttons between Back and Next. */
  tools?: ComponentChildren;
  /** Takes the place of Next at the last beat. */
  exit: ComponentChildren;
}

export function Story({ title, beats, at, markup, isReady, isSettled, onGo, alerts, tools, exit }: Props) {
  /** The learner's choice for each question, by the index of its beat. Null if it was skipped. */
  const [guesses, setGuesses] = useState<Record<number, Choice | null>>({});
  /** The beat whose question was just answered, so that its verdict waits for the animation. */
  const [answered, setAnswered] = useState<number | null>(null);
  const story = useRef<HTMLElement>(null);
  const hasMoved = useRef(false);

  const [beat, guess] = [beats[at], guesses[at]];
  const isWaiting = answered === at && !isSettled;
  const question = isWaiting || at + 1 in guesses ? null : beats[at + 1]?.question;
  const go = (to: number) => {
    if (!isReady || !beats[to]) return;
    hasMoved.current = true;
    setAnswered(null);
    onGo(to);
  };
  const next = () => {
    // An impatient learner must not miss the verdict.
    if (isWaiting) setAnswered(null);
    else if (!question) go(at + 1);
  };
  const answer = (choice: Choice | null) => {
    setGuesses({ ...guesses, [at + 1]: choice });
    go(at + 1);
    if (choice) setAnswered(at + 1);
  };
  const showQuestion = () => {
    const fieldset = story.current?.querySelector("fieldset");
    fieldset?.focus({ preventScroll: true });
    fieldset?.scrollIntoView({ block: "end", behavior: reducedMotion.matches ? "instant" : "smooth" });
  };
  useKeys({ ArrowRight: next, ArrowLeft: () => go(at - 1) });
  useScrollToStage([at, isReady]);
  // A learner who returns to a question can answer it again.
  useLayoutEffect(() => {
    setGuesses((guesses) => Object.fromEntries(Object.entries(guesses).filter(([beat]) => Number(beat) <= at)));
  }, [at]);
  useLayoutEffect(() => story.current?.querySelector(".course-story-text")?.scrollTo(0, 0), [at]);
  // The focused button may have disappeared. Continue at the question, or else at the way forward.
  useLayoutEffect(() => {
    const { activeElement } = document;
    if (!isReady || (activeElement !== document.body && !activeElement?.matches(":disabled"))) return;
    if (isEmbedded() && !(hasMoved.current && document.hasFocus())) return;
    story.current?.querySelector<HTMLElement>("fieldset, .primary")?.focus({ preventScroll: true });
  }, [at, isReady, isWaiting]);

  const Outcome = isWaiting ? PendingVerdict : Verdict;
  return (
    <section class="card course-story" aria-label="Explanation" ref={story}>
      <div class="course-story-text">
        <p class="course-progress">
          <span class="eyebrow">{`Step ${at + 1} of ${beats.length}`}</span>
          {beats.map((_, index) => (
            <i key={index} class={index <= at ? "seen" : ""} />
          ))}
        </p>
        <h3 class="course-scene-title">{title}</h3>
        <div class="stack" aria-live="polite">
          {alerts}
          {guess && beat?.question && <Outcome question={beat.question} guess={guess} markup={markup} />}
          {/* The caption describes the outcome. */}
          {!isWaiting && <markup.Block key={at} text={beat?.caption ?? ""} />}
          {question && isReady && <Ask key={`question ${at}`} question={question} markup={markup} onAnswer={answer} />}
        </div>
      </div>
      <div class="course-controls">
        <button type="button" aria-label="Back" disabled={at === 0} onClick={() => go(at - 1)}>
          <Icon name="back" />
        </button>
        {tools}
        {at === beats.length - 1 && !isWaiting ? (
          exit
        ) : (
          <button key="next" type="button" class="primary" disabled={!isReady || Boolean(question)} onClick={next}>
            Next
            <Icon name="next" />
          </button>
        )}
        {question && isReady && (
          <button type="button" class="primary course-to-question" onClick={showQuestion}>
            Question
            <Icon name="arrow-down" />
          </button>
        )}
      </div>
    </section>
  );
}
