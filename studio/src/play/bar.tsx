/** The bar above a run: its title, the selected branch, and the buttons that change the view. */

import type { ComponentChildren } from "preact";
import { useMemo } from "preact/hooks";
import type { Branch, Studio } from "../model/branches";
import { compareBranches } from "../model/compare";
import { hasNotes, lessonBeats } from "../model/lesson_beats";
import { runName } from "../model/report";
import type { Store } from "../studio";
import type { PlayerProps } from "./player";

interface Props extends PlayerProps {
  onExport: () => void;
  /** Further buttons. */
  children?: ComponentChildren;
}

export function PlayBar({ store, studio, branch, run, onRun, onExport, children }: Props) {
  const { isLesson, predicts } = store.view;
  const canPredict = useMemo(() => lessonBeats(run, true).some(({ question }) => question?.isOptional), [run]);
  const showLesson = (predicts: boolean) => {
    onRun(false);
    if (!isLesson) store.show({});
    store.setView({ isLesson: true, predicts });
  };
  return (
    <div class="course-bar">
      <h2>{run.title || run.id}</h2>
      <div class="row">
        <Selectors store={store} studio={studio} branch={branch} />
        {children}
        {!isLesson && hasNotes(run) && (
          <button type="button" class="small" onClick={() => showLesson(false)}>
            Show lesson
          </button>
        )}
        {canPredict && (
          <button type="button" class="small" aria-pressed={predicts} onClick={() => showLesson(!predicts)}>
            Predict
          </button>
        )}
        {studio.source.isText && (
          <button type="button" class="small" onClick={onExport}>
            Export
          </button>
        )}
      </div>
    </div>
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
