/** A question, and the verdict on the learner's choice. */

import { Callout } from "../ui";
import type { Choice, Question } from "./chapters";
import type { Markup } from "./prose";

interface AskProps {
  question: Question;
  markup: Markup;
  /** Receives null if the learner skips the question. */
  onAnswer: (choice: Choice | null) => void;
}

export function Ask({ question, markup: { Inline }, onAnswer }: AskProps) {
  return (
    <fieldset class="course-question" tabIndex={-1}>
      <legend>
        <span class="eyebrow">Predict</span>{" "}
        {question.situation && (
          <span class="course-situation">
            <Inline text={question.situation} />{" "}
          </span>
        )}
        <Inline text={question.text} />
      </legend>
      {question.choices.map((choice, index) => (
        <button key={index} type="button" onClick={() => onAnswer(choice)}>
          <Inline text={choice.text} />
        </button>
      ))}
      {question.isOptional && (
        <button type="button" class="ghost small course-skip" onClick={() => onAnswer(null)}>
          Skip
        </button>
      )}
    </fieldset>
  );
}

interface VerdictProps {
  question: Question;
  guess: Choice;
  markup: Markup;
}

/** Takes the place of the verdict while the stage plays the answer. */
export function PendingVerdict({ question, guess, markup: { Inline } }: VerdictProps) {
  return (
    <div class="course-pending">
      <Callout title={<Inline text={question.text} />}>
        <p>
          You chose: <Inline text={guess.text} />
        </p>
        <p>Watch the cluster.</p>
      </Callout>
    </div>
  );
}

export function Verdict({ question, guess, markup: { Inline } }: VerdictProps) {
  const correct = question.choices.find(({ isCorrect }) => isCorrect);
  return (
    <div class="course-verdict">
      <Callout
        tone={guess.isCorrect ? "good" : "warn"}
        title={
          <>
            {guess.isCorrect ? "Correct: " : "Not quite. You chose: "}
            <Inline text={guess.text} />
          </>
        }
      >
        <p>
          <Inline text={guess.explanation || question.text} />
        </p>
        {!guess.isCorrect && correct && (
          <p>
            <b>The answer:</b> <Inline text={`${correct.text.replace(/\.$/, "")}. ${correct.explanation}`} />
          </p>
        )}
      </Callout>
    </div>
  );
}
