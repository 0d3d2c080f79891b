/** Free play: a scenario, a recording or a new cluster on the course's stage, next to its steps and actions. */

import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { Stage } from "../course/stage";
import { hasEngine } from "../engine/engine";
import { canAdvance } from "../engine/running_clock";
import type { Branch, Studio } from "../model/branches";
import { activePartition, changes } from "../model/changes";
import { compareBranches } from "../model/compare";
import { withLastKnownLogs } from "../model/last_known";
import { nextMarked } from "../model/marks";
import { explanation, visibleText } from "../model/prose";
import { type Run, runName, runTitle } from "../model/report";
import type { Store } from "../studio";
import { Card, EmptyState, Icon } from "../ui";
import { ErrorBanner } from "../view/errors";
import { Events } from "../view/events";
import { Header } from "../view/header";
import { useKeys } from "../view/keys";
import { FRAME_MS } from "../view/motion";
import { type Guesses, PendingVerdict, Predict, Verdict } from "../view/predict";
import { useRunningClock } from "../view/running_clock";
import { Subject } from "../view/subject";
import { TextDialog } from "../view/text";
import { Actions } from "./actions";
import { Chart } from "./chart";
import {
  type ClusterSettings,
  clusterScenario,
  DEFAULT_SETTINGS,
  settingsOf,
  topicOf,
  topicPartitions,
} from "./cluster_settings";
import { Details } from "./details";
import type { Experiment } from "./experiments";
import { Leaders } from "./leaders";
import { usePrediction } from "./prediction";
import { PendingUncleanElection, SettingsDialog, SettingsSummary } from "./settings";
import { stepText } from "./steps";
import { stopTrafficSteps } from "./traffic";

/** The time for which a step stays on the screen after its animation, in milliseconds. */
const REST_MS = 800;

/** The maximum number of steps that are animated together. */
const MAX_ANIMATED = 3;

/** The speeds of the clock, in simulated seconds per real second. */
const SPEEDS = [0.5, 1, 2, 5, 10];

/** Free play has no order in which it introduces terms. */
const ALL_TERMS = { has: () => true };

interface Props {
  store: Store;
  /** Whether the clock runs while the last step is selected. */
  isRunning: boolean;
  onRun: (isRunning: boolean) => void;
}

export function PlayPage(props: Props) {
  const { store } = props;
  const { studio, branch, run } = store;
  return (
    <>
      <Header current={studio?.file ? "gallery" : "cluster"} openFile={store.openFile} />
      <Subject studio={studio} home={store.home} />
      {studio && branch && run?.steps.length ? (
        <Player {...props} studio={studio} branch={branch} run={run} />
      ) : (
        <main class="page">
          <ErrorBanner error={store.error} onDismiss={store.dismissError} />
          {store.error || (!store.busy && (run || location.hash === "#cluster")) ? (
            <EmptyState title="No cluster is open" action={<a href="#play">Start a new cluster</a>} />
          ) : (
            <p class="loading" role="status">
              Starting brokers…
            </p>
          )}
        </main>
      )}
    </>
  );
}

function Player({
  store,
  studio,
  branch,
  run,
  isRunning,
  onRun,
}: Props & { studio: Studio; branch: Branch; run: Run }) {
  const { at } = studio;
  const last = run.steps.length - 1;
  const isAtEnd = at === last && !studio.moment;
  const prediction = usePrediction(studio, branch, run);
  const { pending, answer } = prediction;
  const [isPlaying, setPlaying] = useState(false);
  const [isExporting, setExporting] = useState(false);
  const [isEditingSettings, setEditingSettings] = useState(false);
  const [newSettings, setNewSettings] = useState(DEFAULT_SETTINGS);
  const [speed, setSpeed] = useState(1);
  const [showsLeaders, setShowsLeaders] = useState(false);
  const [showsSegments, setShowsSegments] = useState(false);
  const [chosen, setChosen] = useState<string | null>(null);
  const [clockError, setClockError] = useState<string | null>(null);

  const go = (to: number) => {
    prediction.dismiss();
    store.show({ at: to });
  };
  const next = () => {
    if (pending) return;
    // The rest of a wait comes before the next step.
    if (studio.moment) go(at);
    else if (prediction.ask()) setPlaying(false);
    else go(at + 1);
  };
  const submit = (guesses: Guesses | null) => {
    prediction.submit(guesses);
    go(at + 1);
  };
  const nextMarker = nextMarked(run, at);
  const goToNextMarker = () => nextMarker !== null && go(nextMarker);
  useKeys({ ArrowRight: next, ArrowLeft: () => go(at - 1), Home: () => go(0), End: () => go(last), n: goToNextMarker });
  useKeys({ " ": () => setPlaying(!isPlaying) }, "button, summary, a");
  useEffect(() => {
    document.title = `${runTitle(run)} (klamm studio)`;
  }, [run]);
  useEffect(() => setChosen(null), [run.id]);

  /** Whether the chart has requested the next state, which is then shown without an animation. */
  const isSeeking = useRef(false);
  const shown = useRef({ studio, from: Math.max(0, at - 1), isAnimated: false });
  const displayMs = () => {
    const { isAnimated } = shown.current;
    return REST_MS + FRAME_MS * (isAnimated ? 3 : 1);
  };
  const stopClock = (error: Error) => {
    setClockError(error.message);
    onRun(false);
  };
  const ticked = useRunningClock(store, isRunning && !isExporting && !isEditingSettings, displayMs, stopClock, speed);
  if (shown.current.studio !== studio) {
    const before = shown.current.studio;
    const isForward =
      !isSeeking.current && before.run === studio.run && at > before.at && at <= before.at + MAX_ANIMATED;
    isSeeking.current = false;
    // While time runs, the stage keeps showing what the last action has changed.
    if (ticked) shown.current = { studio, from: shown.current.from, isAnimated: false };
    else shown.current = { studio, from: isForward ? before.at : Math.max(0, at - 1), isAnimated: isForward };
  }
  useEffect(() => {
    if (!isPlaying) return;
    if (isAtEnd) return setPlaying(false);
    const timer = setTimeout(next, displayMs());
    return () => clearTimeout(timer);
  }, [isPlaying, studio]);

  const active = useMemo(() => activePartition(run, at), [run, at]);
  // Traffic changes another partition every second, which the stage must not follow.
  const hasTraffic = stopTrafficSteps({ run, at, text: branch.text }) !== null;
  useEffect(() => {
    if (hasTraffic && chosen === null) setChosen(active);
  }, [hasTraffic, chosen]);
  const entry = run.steps[at];
  if (!entry) return null;
  const state = withLastKnownLogs(run, at) ?? entry.state;
  const partition = state.partitions.some(({ name }) => name === chosen)
    ? chosen
    : (active ?? state.partitions[0]?.name ?? null);
  // A trace has events but no cluster state.
  const hasCluster = state.brokers.length > 0;
  const changed = changes(run.steps[at - 1]?.state, entry.state);
  const act = (steps: string) => {
    setChosen(partition);
    return store.act(steps);
  };
  const stageAct = studio.source.canAct ? act : null;
  const showMoment = (atMs: number) => {
    setChosen(partition);
    setPlaying(false);
    isSeeking.current = true;
    return store.showMoment(atMs);
  };
  const startCluster = (settings: ClusterSettings) => {
    setNewSettings(settings);
    setChosen(null);
    onRun(true);
    store.openText(clusterScenario(settings));
  };
  const startExperiment = async ({ text, start, showsSegments }: Experiment) => {
    onRun(false);
    setPlaying(false);
    setChosen(null);
    setShowsSegments(showsSegments);
    setPlaying(await store.openText(text, start));
  };
  const { source } = studio;
  const partitions = partition ? topicPartitions(state, partition) : [];
  const selected = partitions.find(({ name }) => name === partition);
  const settings = selected && settingsOf(state, selected);
  const completeRun = branch.reports.runs[studio.run] ?? run;
  const loadDetails = () => store.stepDetails(at);
  // The author of a scenario with expectations needs its lines.
  const describe = prediction.isPossible ? undefined : (text: string) => stepText(text, state);
  const announced = prediction.isOn && entry.kind === "note" ? visibleText(run, at, at) : entry.text;
  return (
    <main class="course-chapter play" aria-busy={store.busy}>
      <div class="course-bar">
        <h2>{run.title || run.id}</h2>
        <div class="row">
          <Selectors store={store} studio={studio} branch={branch} />
          {canAdvance(studio) && (
            <span class="button-group">
              <button
                type="button"
                class={isRunning ? "small play-running" : "small"}
                onClick={() => onRun(!isRunning)}
              >
                <Icon name={isRunning ? "pause" : "play"} />
                {isRunning ? "Pause time" : "Resume time"}
              </button>
              <select
                class="small"
                aria-label="Speed of time"
                value={speed}
                onChange={(event) => setSpeed(Number(event.currentTarget.value))}
              >
                {SPEEDS.map((speed) => (
                  <option key={speed} value={speed}>{`${speed}×`}</option>
                ))}
              </select>
            </span>
          )}
          {prediction.isPossible && (
            <button type="button" class="small" aria-pressed={prediction.isOn} onClick={prediction.toggle}>
              Predict
            </button>
          )}
          {studio.source.isText && (
            <>
              <button type="button" class="small" onClick={() => startCluster(newSettings)}>
                New cluster
              </button>
              <button type="button" class="small" onClick={() => setExporting(true)}>
                Export
              </button>
            </>
          )}
        </div>
      </div>
      <div class="course-player">
        <section class="card course-story" aria-label="Steps and actions">
          {!isExporting && <ErrorBanner error={store.error} onDismiss={store.dismissError} />}
          {clockError && (
            <ErrorBanner error={{ message: clockError, diagnostics: [] }} onDismiss={() => setClockError(null)} />
          )}
          <div class="play-top">
            {pending && <Predict key={`${studio.branch}-${pending.entry}`} quiz={pending} onAnswer={submit} />}
            {answer?.guesses && answer.quiz.entry === at && (
              <Verdict quiz={answer.quiz} guesses={answer.guesses} why={explanation(run, at)} />
            )}
            {answer?.guesses && prediction.isAwaitingResult && <PendingVerdict steps={answer.quiz.entry - at} />}
            {hasCluster && studio.source.canAct && !prediction.isOn && (
              <Actions
                engine={store.engine}
                act={act}
                run={run}
                at={at}
                text={branch.text}
                partition={partition}
                onExperiment={source.isText && !studio.file ? startExperiment : null}
              />
            )}
            {hasCluster && !hasEngine() && (
              <p class="quiet play-hint">
                To add steps and get explanations, open the scenario with <code>klamm view --serve FILE</code>.
              </p>
            )}
          </div>
          <Details
            store={store}
            studio={studio}
            run={run}
            partition={partition}
            isHiding={prediction.isOn}
            describe={describe}
            loadDetails={loadDetails}
            chart={
              selected &&
              !prediction.isOn && (
                <Chart
                  run={completeRun}
                  partition={selected}
                  atMs={entry.at_ms}
                  isScenario={studio.source.isText}
                  onSelect={showMoment}
                />
              )
            }
            onGo={go}
          />
          <div class="course-controls">
            <button
              type="button"
              aria-label="Step back"
              title="Step back (←)"
              disabled={!at}
              onClick={() => go(at - 1)}
            >
              <Icon name="back" />
            </button>
            <button
              type="button"
              aria-label={isPlaying ? "Pause the steps" : "Play the steps"}
              title="Play or pause the steps (space)"
              disabled={isAtEnd}
              onClick={() => setPlaying(!isPlaying)}
            >
              <Icon name={isPlaying ? "pause" : "play"} />
            </button>
            <button
              type="button"
              aria-label="Next marker"
              title="Next election, ISR change, truncation, loss, fault or error (n)"
              disabled={nextMarker === null}
              onClick={goToNextMarker}
            >
              <Icon name="skip" />
            </button>
            <small class="play-position">{`${at + 1} of ${last + 1}`}</small>
            <button type="button" class="primary" title="Next step (→)" disabled={isAtEnd} onClick={next}>
              Next
              <Icon name="next" />
            </button>
          </div>
        </section>
        {hasCluster ? (
          <Stage
            run={run}
            inspector={{
              groups: async () => (await loadDetails()).groups,
              why: store.why,
              playback: source.playback?.bind(source, studio) ?? null,
            }}
            from={shown.current.from}
            to={at}
            isAnimated={shown.current.isAnimated}
            terms={ALL_TERMS}
            showsSegments={showsSegments}
            controls={{
              partition,
              onPartition: setChosen,
              act: stageAct,
              viewSelector: partitions.length > 1 && (
                <ViewSelector showsLeaders={showsLeaders} onChange={setShowsLeaders} />
              ),
              leaders: partitions.length > 1 && showsLeaders && (
                <Leaders brokers={state.brokers} partitions={partitions} act={stageAct} />
              ),
              settings: settings && (
                <>
                  {stageAct && <PendingUncleanElection state={state} partition={selected} act={stageAct} />}
                  <SettingsSummary settings={settings} onEdit={stageAct && (() => setEditingSettings(true))} />
                </>
              ),
              onReplay: () => {
                onRun(false);
                setPlaying(false);
              },
              onSegments: setShowsSegments,
            }}
          />
        ) : (
          <Card class="play-trace">
            <Events run={run} entry={entry} changed={changed} />
          </Card>
        )}
      </div>
      <p class="visually-hidden" role="status">
        {/* A running clock changes the step every second. */}
        {!ticked && `Step ${at + 1} of ${last + 1}: ${describe?.(announced) ?? announced} `}
        {changed.join(" ")}
      </p>
      {isEditingSettings && settings && (
        <SettingsDialog
          topic={topicOf(selected.name)}
          current={settings}
          act={act}
          onNewCluster={startCluster}
          onClose={() => setEditingSettings(false)}
        />
      )}
      {isExporting && (
        <TextDialog store={store} text={branch.text} partition={partition} onClose={() => setExporting(false)} />
      )}
    </main>
  );
}

function ViewSelector({
  showsLeaders,
  onChange,
}: {
  showsLeaders: boolean;
  onChange: (showsLeaders: boolean) => void;
}) {
  return (
    <span class="button-group">
      <button type="button" class="small" aria-pressed={!showsLeaders} onClick={() => onChange(false)}>
        Logs
      </button>
      <button type="button" class="small" aria-pressed={showsLeaders} onClick={() => onChange(true)}>
        Leaders
      </button>
    </span>
  );
}

/** Selects a branch, and a run of a scenario that has several Kafka versions or variants. */
function Selectors({ store, studio, branch }: { store: Store; studio: Studio; branch: Branch }) {
  const { runs } = branch.reports;
  return (
    <>
      {studio.branches.length > 1 && (
        <select
          class="small"
          aria-label="Branch"
          value={studio.branch}
          onChange={(event) => {
            const branch = Number(event.currentTarget.value);
            store.show({ branch, at: compareBranches(studio, branch)?.at ?? studio.at });
          }}
        >
          {studio.branches.map(({ from }, index) => (
            <option key={index} value={index}>
              {`Branch ${index + 1}${from ? `, from step ${from.at + 1}` : ", the original"}`}
            </option>
          ))}
        </select>
      )}
      {runs.length > 1 && (
        <select
          class="small"
          aria-label="Run"
          value={studio.run}
          onChange={(event) => store.show({ run: Number(event.currentTarget.value) })}
        >
          {runs.map((run, index) => (
            <option key={index} value={index}>
              {runName(run) || `run ${index + 1}`}
            </option>
          ))}
        </select>
      )}
    </>
  );
}
