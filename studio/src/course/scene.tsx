/** Plays a scene: one caption at a time next to the stage, with questions in between. */

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Callout, Icon } from "../ui";
import { useKeys } from "../view/keys";
import { reducedMotion } from "../view/motion";
import { lastEntry, placeOf, scenario, useRun } from "./beats";
import type { Choice, Question, Scene } from "./chapters";
import { inspector, type PlayerProps, ScenarioButton, StagePlaceholder, useScrollToStage } from "./player";
import { InlineProse, Prose } from "./prose";
import { Stage } from "./stage";

export function ScenePlayer({ scene, engine, terms, next, start, onMove, onComplete }: PlayerProps & { scene: Scene }) {
  const { beats } = scene;
  const { run, error } = useRun(engine, beats);
  const [{ at, isForward }, setPosition] = useState({ at: Math.min(start.step, beats.length - 1), isForward: false });
  /** The learner's choice for each question, by the index of its beat. */
  const [guesses, setGuesses] = useState<Record<number, Choice>>({});
  const story = useRef<HTMLElement>(null);

  const isLast = at === beats.length - 1;
  const [beat, guess] = [beats[at], guesses[at]];
  const question = guesses[at + 1] ? null : beats[at + 1]?.question;
  const go = (to: number) => {
    if (!run || !beats[to]) return;
    setPosition({ at: to, isForward: to > at });
    onMove({ step: to });
    if (to === beats.length - 1) onComplete();
  };
  const answer = (choice: Choice) => {
    setGuesses({ ...guesses, [at + 1]: choice });
    go(at + 1);
  };
  const showQuestion = () => {
    const fieldset = story.current?.querySelector("fieldset");
    fieldset?.focus({ preventScroll: true });
    fieldset?.scrollIntoView({ block: "end", behavior: reducedMotion.matches ? "instant" : "smooth" });
  };
  useKeys({ ArrowRight: () => !question && go(at + 1), ArrowLeft: () => go(at - 1) });
  useScrollToStage([at, run]);
  useLayoutEffect(() => story.current?.querySelector(".course-story-text")?.scrollTo(0, 0), [at]);
  // The focused button may have disappeared. Continue at the question, or else at the way forward.
  useLayoutEffect(() => {
    const { activeElement } = document;
    if (!run || (activeElement !== document.body && !activeElement?.matches(":disabled"))) return;
    story.current?.querySelector<HTMLElement>("fieldset, .primary")?.focus({ preventScroll: true });
  }, [at, run]);

  const seen = beats.slice(0, at + 1);
  const to = run ? lastEntry(run, seen) : 0;
  const known = new Set([...terms, ...seen.flatMap(({ terms }) => terms)]);
  const { owner, messages } = placeOf(beats, at);
  return (
    <div class="course-player">
      <section class="card course-story" aria-label="Explanation" ref={story}>
        <div class="course-story-text">
          <p class="course-progress">
            <span class="eyebrow">{`Step ${at + 1} of ${beats.length}`}</span>
            {beats.map((_, index) => (
              <i key={index} class={index <= at ? "seen" : ""} />
            ))}
          </p>
          <h3 class="course-scene-title">{scene.title}</h3>
          <div class="stack" aria-live="polite">
            {guess && beat?.question && <Verdict question={beat.question} guess={guess} />}
            <Prose key={at} html={beat?.caption ?? ""} />
            {question && run && <Ask key={`question ${at}`} question={question} onAnswer={answer} />}
          </div>
        </div>
        <div class="course-controls">
          <button type="button" aria-label="Back" disabled={at === 0} onClick={() => go(at - 1)}>
            <Icon name="back" />
          </button>
          <ScenarioButton text={scenario(seen)} at={to} />
          {isLast ? (
            <a class="button primary" href={next.href}>
              {next.label}
              <Icon name="arrow-right" />
            </a>
          ) : (
            <button type="button" class="primary" disabled={!run || Boolean(question)} onClick={() => go(at + 1)}>
              Next
              <Icon name="next" />
            </button>
          )}
          {question && run && (
            <button type="button" class="primary course-to-question" onClick={showQuestion}>
              Question
              <Icon name="arrow-down" />
            </button>
          )}
        </div>
      </section>
      {run ? (
        <Stage
          run={run}
          inspector={inspector(engine, scenario(beats), to)}
          from={owner ? lastEntry(run, beats.slice(0, owner)) : to}
          to={to}
          isAnimated={isForward}
          messages={messages}
          subject={scene.subject}
          showsSegments={scene.shows?.includes("segments") && known.has("segments")}
          showsIndex={scene.shows?.includes("index") && known.has("offset index")}
          hidesLosses={beats.slice(at + 1).some(({ question }) => question)}
          terms={known}
        />
      ) : (
        <StagePlaceholder error={error} />
      )}
    </div>
  );
}

function Ask({ question, onAnswer }: { question: Question; onAnswer: (choice: Choice) => void }) {
  return (
    <fieldset class="course-question" tabIndex={-1}>
      <legend>
        <span class="eyebrow">Predict</span> <InlineProse html={question.text} />
      </legend>
      {question.choices.map((choice) => (
        <button key={choice.text} type="button" onClick={() => onAnswer(choice)}>
          <InlineProse html={choice.text} />
        </button>
      ))}
    </fieldset>
  );
}

function Verdict({ question, guess }: { question: Question; guess: Choice }) {
  const correct = question.choices.find(({ isCorrect }) => isCorrect);
  return (
    <div class="course-verdict">
      <Callout
        tone={guess.isCorrect ? "good" : "warn"}
        title={
          <>
            {guess.isCorrect ? "Correct: " : "Not quite. You chose: "}
            <InlineProse html={guess.text} />
          </>
        }
      >
        <p>
          <InlineProse html={guess.explanation} />
        </p>
        {!guess.isCorrect && correct && (
          <p>
            <b>The answer:</b> <InlineProse html={`${correct.text}. ${correct.explanation}`} />
          </p>
        )}
      </Callout>
    </div>
  );
}
