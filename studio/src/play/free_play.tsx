/** Free play: a scenario, a recording or a new cluster on the course's stage, next to its steps and actions. */

import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { Stage } from "../course/stage";
import { hasEngine } from "../engine/engine";
import { canAdvance } from "../engine/running_clock";
import { activePartition, changes } from "../model/changes";
import { withLastKnownLogs } from "../model/last_known";
import { nextMarked } from "../model/marks";
import { noteText } from "../model/notes";
import { END } from "../model/opening";
import type { TimelineEntry } from "../model/report";
import { Card, Icon } from "../ui";
import { ErrorBanner } from "../view/errors";
import { Events } from "../view/events";
import { useKeys } from "../view/keys";
import { useRunningClock } from "../view/running_clock";
import { TextDialog } from "../view/text";
import { Actions } from "./actions";
import { PlayBar } from "./bar";
import { Chart } from "./chart";
import { ClockControls } from "./clock_controls";
import {
  type ClusterSettings,
  clusterScenario,
  DEFAULT_SETTINGS,
  settingsOf,
  topicOf,
  topicPartitions,
} from "./cluster_settings";
import { Details } from "./details";
import { EXPERIMENT_ID, type Experiment } from "./experiments";
import { Leaders } from "./leaders";
import { ALL_TERMS, type PlayerProps, shownPartition, storeInspector } from "./player";
import { PendingUncleanElection, SettingsDialog, SettingsSummary } from "./settings";
import { stepText } from "./steps";
import { stopTrafficSteps } from "./traffic";

/** The time for which a step stays on the screen after the last frame of its animation has appeared, in milliseconds. */
const REST_MS = 1800;

/** The maximum number of steps that are animated together. */
const MAX_ANIMATED = 3;

interface Props extends PlayerProps {
  /** Whether the clock runs while the last step is selected. */
  isRunning: boolean;
}

export function FreePlay(props: Props) {
  const { store, studio, branch, run, isRunning, onRun } = props;
  const { message, partition: chosen, showsLeaders, showsSegments } = store.view;
  const setChosen = (partition: string | null) => store.setView({ partition });
  const { at } = studio;
  const last = run.steps.length - 1;
  const isAtEnd = at === last && !studio.moment;
  const [isPlaying, setPlaying] = useState(false);
  const [isExporting, setExporting] = useState(false);
  const [isEditingSettings, setEditingSettings] = useState(false);
  const [newSettings, setNewSettings] = useState(DEFAULT_SETTINGS);
  const [speed, setSpeed] = useState(1);
  /** The latest step whose animation has ended. */
  const [settled, setSettled] = useState<TimelineEntry | undefined>();
  const [clockError, setClockError] = useState<string | null>(null);

  const go = (to: number) => store.show({ at: to });
  // The rest of a wait comes before the next step.
  const next = () => go(studio.moment ? at : at + 1);
  const nextMarker = nextMarked(run, at);
  const goToNextMarker = () => nextMarker !== null && go(nextMarker);
  useKeys({ ArrowRight: next, ArrowLeft: () => go(at - 1), Home: () => go(0), End: () => go(last), n: goToNextMarker });
  useKeys({ " ": () => setPlaying(!isPlaying) }, "button, summary, a");

  /** Whether the chart has requested the next state, which is then shown without an animation. */
  const isSeeking = useRef(false);
  // A linked message is counted from the step at which its animation started.
  const previous = Math.max(0, Math.min(message?.from ?? at, at - 1));
  const shown = useRef({ studio, from: previous, isAnimated: false });
  // A trace has events but no cluster state.
  const hasCluster = Boolean(withLastKnownLogs(run, at)?.brokers.length);
  const isSettled = !hasCluster || settled === run.steps[at];
  const stopClock = (error: Error) => {
    setClockError(error.message);
    onRun(false);
  };
  const isClockRunning = isRunning && !isExporting && !isEditingSettings;
  const ticked = useRunningClock(store, isClockRunning, isSettled ? REST_MS : null, stopClock, speed);
  if (shown.current.studio !== studio) {
    const before = shown.current.studio;
    const isForward =
      !isSeeking.current && !message && before.run === studio.run && at > before.at && at <= before.at + MAX_ANIMATED;
    isSeeking.current = false;
    // While time runs, the stage keeps showing what the last action has changed.
    if (ticked) shown.current = { studio, from: shown.current.from, isAnimated: false };
    else shown.current = { studio, from: isForward ? before.at : previous, isAnimated: isForward };
  }
  useEffect(() => {
    if (!isPlaying) return;
    if (isAtEnd) return setPlaying(false);
    if (!isSettled) return;
    const timer = setTimeout(next, REST_MS);
    return () => clearTimeout(timer);
  }, [isPlaying, studio, isSettled]);

  const active = useMemo(() => activePartition(run, at), [run, at]);
  // Traffic changes another partition every second, which the stage must not follow.
  const hasTraffic = stopTrafficSteps({ run, at, text: branch.text }) !== null;
  useEffect(() => {
    if (hasTraffic && chosen === null) setChosen(active);
  }, [hasTraffic, chosen]);
  const entry = run.steps[at];
  if (!entry) return null;
  const state = withLastKnownLogs(run, at) ?? entry.state;
  const partition = shownPartition(run, at, chosen);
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
    onRun(true);
    store.openText(clusterScenario(settings), END);
  };
  const startExperiment = async ({ text, showsSegments }: Experiment) => {
    onRun(false);
    if (await store.openText(text)) store.setView({ showsSegments });
  };
  const { source } = studio;
  const partitions = partition ? topicPartitions(state, partition) : [];
  const selected = partitions.find(({ name }) => name === partition);
  const settings = selected && settingsOf(state, selected);
  const completeRun = branch.reports.runs[studio.run] ?? run;
  const loadDetails = () => store.stepDetails(at);
  // The author of a scenario with expectations needs its lines.
  const showsLines = run.id !== EXPERIMENT_ID && run.steps.some(({ kind }) => kind === "expectation");
  const describe = showsLines ? undefined : (text: string) => stepText(text, state);
  const announced = noteText(entry, false);
  return (
    <main class="course-chapter play" aria-busy={store.busy}>
      <PlayBar {...props} onExport={() => setExporting(true)}>
        {canAdvance(studio) && <ClockControls isRunning={isRunning} speed={speed} onRun={onRun} onSpeed={setSpeed} />}
        {source.isText && (
          <button type="button" class="small" onClick={() => startCluster(newSettings)}>
            New cluster
          </button>
        )}
      </PlayBar>
      <div class="course-player">
        <section class="card course-story" aria-label="Steps and actions">
          {!isExporting && <ErrorBanner error={store.error} onDismiss={store.dismissError} />}
          {clockError && (
            <ErrorBanner error={{ message: clockError, diagnostics: [] }} onDismiss={() => setClockError(null)} />
          )}
          <div class="play-top">
            {hasCluster && studio.source.canAct && (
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
            describe={describe}
            loadDetails={loadDetails}
            chart={
              selected && (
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
            inspector={storeInspector(store, studio)}
            from={shown.current.from}
            to={at}
            isAnimated={shown.current.isAnimated}
            terms={ALL_TERMS}
            showsSegments={showsSegments}
            initialMessage={message?.position}
            onMessage={(position) =>
              store.setView(
                position === null ? { message: null } : { partition, message: { position, from: shown.current.from } },
              )
            }
            onSettled={() => setSettled(entry)}
            controls={{
              partition,
              onPartition: (partition) => store.setView({ partition, message: null }),
              act: stageAct,
              viewSelector: partitions.length > 1 && (
                <ViewSelector
                  showsLeaders={showsLeaders}
                  onChange={(showsLeaders) => store.setView({ showsLeaders })}
                />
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
              onSegments: (showsSegments) => store.setView({ showsSegments }),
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
