/** The header: the lesson and run selectors, and the global actions. */

import { runName } from "../course/chapters";
import { useCourse } from "../course/course";
import { Pane } from "../course/pane";
import { grouped } from "../model/lessons";
import { called } from "../model/report";
import { FRESH } from "../model/text";
import type { Desk } from "../studio";
import { Files } from "./files";

interface Props {
  desk: Desk;
  predicts: boolean;
  onPredict: (predicts: boolean) => void;
  onText: () => void;
}

export function Head({ desk, predicts, onPredict, onText }: Props) {
  const { studio, run, way, lessons } = desk;
  const course = useCourse(desk, onPredict);
  const runs = way?.reports.runs ?? [];
  return (
    <>
      <header>
        <h1>
          klamm <span>studio</span>
        </h1>
        <button type="button" aria-expanded={course.isOpen} onClick={() => course.show(course.isOpen ? null : "")}>
          Course
        </button>
        <label class="lesson">
          <span class="unseen">Lesson</span>
          <select value={studio?.file ?? ""} onChange={(event) => desk.openLesson(event.currentTarget.value)}>
            {!studio?.file && <option value="">{run ? called(run) : "Choose a lesson"}</option>}
            {grouped(lessons).map(({ about, lessons }) => (
              <optgroup key={about} label={about}>
                {lessons.map(({ file, id, title }) => (
                  <option key={file} value={file}>
                    {id}: {title}
                  </option>
                ))}
              </optgroup>
            ))}
          </select>
        </label>
        {runs.length > 1 && (
          <label>
            <span class="unseen">Run</span>
            <select value={studio?.run} onChange={(event) => desk.show({ run: Number(event.currentTarget.value) })}>
              {runs.map((one, index) => (
                <option key={index} value={index}>
                  {runName(one) || `run ${index + 1}`}
                </option>
              ))}
            </select>
          </label>
        )}
        <button type="button" onClick={() => desk.openText(FRESH)}>
          New cluster
        </button>
        <button type="button" aria-pressed={predicts} onClick={() => onPredict(!predicts)}>
          Predict
        </button>
        <button type="button" onClick={onText} disabled={!studio?.source.isText}>
          Export scenario
        </button>
        <Files openFile={desk.openFile} />
      </header>
      {course.isOpen && <Pane course={course} lessons={lessons} />}
    </>
  );
}
