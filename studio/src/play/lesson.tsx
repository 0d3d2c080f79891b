/** Plays a scenario as a lesson, in the course's player. */

import { useMemo, useState } from "preact/hooks";
import { NOTE_MARKUP } from "../course/prose";
import { Stage } from "../course/stage";
import { Story } from "../course/story";
import { beatAt, type LessonBeat, lessonBeats } from "../model/lesson_beats";
import { Callout, Icon } from "../ui";
import { isCompact } from "../view/embed";
import { ErrorBanner } from "../view/errors";
import { Failures } from "../view/events";
import { useKeys } from "../view/keys";
import { TextDialog } from "../view/text";
import { PlayBar } from "./bar";
import { ALL_TERMS, type PlayerProps, shownPartition, storeInspector } from "./player";

export function LessonPlayer(props: PlayerProps) {
  const { store, studio, branch, run } = props;
  const { predicts, message, partition: chosen, showsSegments } = store.view;
  const beats = useMemo(() => lessonBeats(run, predicts), [run, predicts]);
  const [isExporting, setExporting] = useState(false);
  /** The beat that was reached with Next, and the latest one whose animation has ended. */
  const [animated, setAnimated] = useState<number | null>(null);
  const [settled, setSettled] = useState<number | null>(null);

  const at = beatAt(beats, studio.at);
  const go = (to: number) => {
    setAnimated(to === at + 1 ? to : null);
    store.show({ at: beats[to]?.first ?? 0 });
  };
  useKeys({ Home: () => go(0), End: () => go(beats.length - 1) });
  const beat: LessonBeat | undefined = beats[at];
  if (!beat) return null;

  const from = Math.max(0, beat.first - 1);
  const partition = shownPartition(run, beat.last, chosen);
  const showSteps = () => {
    store.show({ at: beat.last });
    store.setView({ isLesson: false, predicts: false });
  };
  const alerts = (
    <>
      {!isExporting && <ErrorBanner error={store.error} onDismiss={store.dismissError} />}
      {run.invalid_questions?.map((error) => (
        <Callout key={error} tone="bad" title="Invalid question" role="alert">
          <NOTE_MARKUP.Inline text={error} />
        </Callout>
      ))}
      {run.steps.slice(beat.first, beat.last + 1).map((entry, index) => (
        <Failures key={index} entry={entry} />
      ))}
    </>
  );
  return (
    <main class="course-chapter lesson" aria-busy={store.busy}>
      <PlayBar {...props} onExport={() => setExporting(true)} />
      <div class="course-player">
        <Story
          title={run.title || run.id}
          beats={beats}
          at={at}
          markup={NOTE_MARKUP}
          isReady
          isSettled={settled === at}
          onGo={go}
          alerts={alerts}
          tools={
            // The compact mode has no button that returns to the lesson.
            !isCompact() && (
              <button type="button" class="ghost small" onClick={showSteps}>
                <Icon name="code" />
                Show steps
              </button>
            )
          }
          exit={
            studio.source.canAct && !isCompact() ? (
              <button key="exit" type="button" class="primary" onClick={showSteps}>
                Free play
                <Icon name="arrow-right" />
              </button>
            ) : (
              <button key="exit" type="button" class="primary" onClick={() => go(0)}>
                <Icon name="replay" />
                Restart
              </button>
            )
          }
        />
        <Stage
          run={run}
          inspector={storeInspector(store, { ...studio, at: beat.last })}
          from={from}
          to={beat.last}
          isAnimated={animated === at}
          terms={ALL_TERMS}
          showsSegments={showsSegments}
          initialMessage={message?.position}
          onMessage={(position) =>
            store.setView(position === null ? { message: null } : { partition, message: { position, from } })
          }
          onSettled={() => setSettled(at)}
          controls={{
            partition,
            onPartition: (partition) => store.setView({ partition, message: null }),
            act: null,
            viewSelector: null,
            leaders: null,
            settings: null,
            onReplay: () => {},
            onSegments: (showsSegments) => store.setView({ showsSegments }),
          }}
        />
      </div>
      {isExporting && (
        <TextDialog store={store} text={branch.text} partition={partition} onClose={() => setExporting(false)} />
      )}
    </main>
  );
}
