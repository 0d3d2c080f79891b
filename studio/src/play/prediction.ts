/** The state of Predict, which asks for the result of each expectation before it shows the steps that lead to it. */

import { useState } from "preact/hooks";
import type { Branch, Studio } from "../model/branches";
import { type Quiz, quiz } from "../model/questions";
import type { Run } from "../model/report";
import type { Guesses } from "../view/predict";

/** A quiz that is waiting for its answer. It ends when another step is shown. */
interface Pending {
  quiz: Quiz;
  studio: Studio;
}

/** The answer to a quiz. It applies only to its branch. */
interface Answer {
  quiz: Quiz;
  /** `null` if the user skipped the quiz. */
  guesses: Guesses | null;
  branch: Branch;
  /** The step at which it was given. */
  step: number;
}

export interface Prediction {
  /** Whether the run has an expectation to predict. */
  isPossible: boolean;
  isOn: boolean;
  toggle: () => void;
  /** The quiz that must be answered before the next step. */
  pending: Quiz | null;
  /** The last answer in this branch. */
  answer: Answer | null;
  /** Whether the current step is between that answer and its expectation. */
  isAwaitingResult: boolean;
  /** Opens a quiz if the next step needs one, and returns whether it did. */
  ask: () => boolean;
  submit: (guesses: Guesses | null) => void;
  dismiss: () => void;
}

export function usePrediction(studio: Studio, branch: Branch, run: Run): Prediction {
  const [isRequested, setRequested] = useState(false);
  const [lastPending, setPending] = useState<Pending | null>(null);
  const [lastAnswer, setAnswer] = useState<Answer | null>(null);
  const isPossible = run.steps.some(({ kind }) => kind === "expectation");
  const isOn = isRequested && isPossible;
  const pending = lastPending?.studio === studio ? lastPending.quiz : null;
  const answer = lastAnswer?.branch === branch ? lastAnswer : null;
  const isAwaitingResult = answer !== null && studio.at > answer.step && studio.at < answer.quiz.entry;
  return {
    isPossible,
    isOn,
    toggle: () => setRequested(!isOn),
    pending,
    answer,
    isAwaitingResult,
    ask() {
      const found = isOn && !isAwaitingResult ? quiz(run, studio.at) : null;
      if (found) setPending({ quiz: found, studio });
      return Boolean(found);
    },
    submit(guesses) {
      if (pending) setAnswer({ quiz: pending, guesses, branch, step: studio.at });
    },
    dismiss: () => setPending(null),
  };
}
