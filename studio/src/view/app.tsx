/** The root component: the step list and the cluster view side by side, with the timeline below. */

import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Branch, Studio } from "../model/branches";
import { changes } from "../model/changes";
import { compareBranches } from "../model/compare";
import { withLastKnownLogs } from "../model/last_known";
import { nextMarked } from "../model/marks";
import { animation } from "../model/messages";
import { explanation, visibleText } from "../model/prose";
import { type Quiz, quiz } from "../model/questions";
import { runTitle } from "../model/report";
import { useStore } from "../studio";
import { Comparison } from "./compare";
import { ErrorBanner } from "./errors";
import { Events } from "./events";
import { Groups } from "./groups";
import { Header } from "./header";
import { useKeys } from "./keys";
import { Metrics } from "./metrics";
import { Nodes } from "./nodes";
import { Partitions } from "./partitions";
import { Play } from "./play";
import { type Guesses, PendingVerdict, Predict, Verdict } from "./predict";
import { useStepDetails } from "./step_details";
import { Steps } from "./steps";
import { Subject } from "./subject";
import { TextDialog } from "./text";
import { Timeline } from "./timeline";

/** The minimum time per step at 1× speed, and the pause after its last message, in milliseconds. */
const [PACE, REST] = [1500, 500];

export function App() {
  const store = useStore();
  const { studio, run, branch } = store;
  const [isPredicting, setPredicting] = useState(false);
  // A question is tied to the state in which it was asked, and an answer to its branch.
  const [question, setQuestion] = useState<{ quiz: Quiz; studio: Studio } | null>(null);
  const [guessed, setGuessed] = useState<{ quiz: Quiz; guesses: Guesses | null; branch: Branch; from: number } | null>(
    null,
  );
  const asked = question?.studio === studio ? question?.quiz : null;
  const [isPlaying, setPlaying] = useState(false);
  const [speed, setSpeed] = useState(1);
  const [compared, setCompared] = useState<number | null>(null);
  const [isExporting, setExporting] = useState(false);
  const at = studio?.at ?? 0;
  const last = (run?.steps.length ?? 1) - 1;

  const go = (to: number) => {
    setQuestion(null);
    store.show({ at: to });
  };
  // After a prediction, show every step up to the expectation without asking again.
  const isAnswered = guessed?.branch === branch && at > guessed.from && at < guessed.quiz.entry;
  const next = () => {
    const found = isPredicting && run && !asked && !isAnswered ? quiz(run, at) : null;
    if (found && studio) {
      setQuestion({ quiz: found, studio });
      setPlaying(false);
    } else if (!asked) go(at + 1);
  };
  const answer = (guesses: Guesses | null) => {
    if (!asked || !branch) return;
    setGuessed({ quiz: asked, guesses, branch, from: at });
    go(at + 1);
  };

  const nextMarker = run ? nextMarked(run, at) : null;
  const goToNextMarker = () => nextMarker !== null && go(nextMarker);
  useKeys(
    isExporting
      ? {}
      : { ArrowRight: next, ArrowLeft: () => go(at - 1), Home: () => go(0), End: () => go(last), n: goToNextMarker },
  );
  useKeys(isExporting ? {} : { " ": () => setPlaying(!isPlaying) }, "button, summary, a");

  useEffect(() => {
    if (run) document.title = `${runTitle(run)} (klamm studio)`;
  }, [run]);

  const entry = run?.steps[at];
  const [state, before] = useMemo(
    () => (run ? [withLastKnownLogs(run, at), withLastKnownLogs(run, at - 1)] : []),
    [run, at],
  );
  // A trace has events but no cluster state.
  const hasCluster = Boolean(state?.brokers.length || state?.controllers.length);
  const changed = state ? changes(before, state) : [];
  const details = useStepDetails(store.stepDetails, entry, at);
  const messages = details.isStale ? null : details.now.messages;
  const stepAnimation = useMemo(() => animation(messages ?? []), [messages]);
  const other = useMemo(() => studio && compareBranches(studio, compared), [studio, compared]);
  // Do not animate after stepping back or jumping.
  const seen = useRef({ at, autoplay: false });
  if (seen.current.at !== at) seen.current = { at, autoplay: at > seen.current.at && at <= seen.current.at + 3 };
  return (
    <>
      <Header store={store} isPredicting={isPredicting} onPredict={setPredicting} onText={() => setExporting(true)} />
      <Subject studio={studio} home={store.home} />
      {!isExporting && <ErrorBanner error={store.error} onDismiss={store.dismissError} />}
      {!studio || !run || !entry || !branch || !state ? (
        <p class="loading" role="status">
          {store.busy ? "Starting brokers…" : "No run to display."}
        </p>
      ) : (
        <>
          <div class="columns">
            <Steps run={run} at={at} hidden={isPredicting} onGo={go} />
            <main id="cluster-view" class={isPredicting ? "predicting" : ""} aria-busy={store.busy}>
              <div class="diagram">
                {asked && <Predict key={`${studio.branch}-${asked.entry}`} quiz={asked} onAnswer={answer} />}
                {guessed?.guesses && guessed.branch === branch && guessed.quiz.entry === at && (
                  <Verdict quiz={guessed.quiz} guesses={guessed.guesses} why={explanation(run, at)} />
                )}
                {guessed?.guesses && isAnswered && <PendingVerdict steps={guessed.quiz.entry - at} />}
                {hasCluster && (
                  <Nodes
                    store={store}
                    run={run}
                    at={at}
                    animation={stepAnimation}
                    messages={messages}
                    speed={speed}
                    autoplay={seen.current.autoplay}
                  />
                )}
                {hasCluster && <Play store={store} run={run} at={at} text={branch.text} />}
                <Partitions state={state} before={before} why={store.why} />
                {other && <Comparison studio={studio} state={state} other={other} onChoose={setCompared} />}
              </div>
              <div class="step-details">
                <Events run={run} entry={entry} changed={changed} />
                <Groups now={details.now} before={details.before} why={store.why} />
                <Metrics now={details.now.metrics} before={details.before.metrics} />
              </div>
            </main>
          </div>
          <Timeline
            studio={studio}
            isPlaying={isPlaying}
            pace={messages && Math.max(PACE, stepAnimation.length + REST)}
            speed={speed}
            other={other}
            hidden={isPredicting}
            onPlay={setPlaying}
            onSpeed={setSpeed}
            onGo={go}
            onNext={next}
            onNextMarker={nextMarker === null ? null : goToNextMarker}
            onShow={store.show}
          />
          <p class="visually-hidden" role="status">
            Step {at + 1} of {last + 1}: {isPredicting && entry.kind === "note" ? visibleText(run, at, at) : entry.text}{" "}
            {changed.join(" ")}
          </p>
          {isExporting && <TextDialog store={store} text={branch.text} onClose={() => setExporting(false)} />}
        </>
      )}
    </>
  );
}
