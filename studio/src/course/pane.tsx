/** The course pane next to the cluster view: the table of contents or one chapter. */

import { useLayoutEffect, useRef } from "preact/hooks";
import type { Lesson } from "../model/lessons";
import { ChapterText } from "./chapter";
import { Contents } from "./contents";
import type { Course } from "./course";

export function Pane({ course, lessons }: { course: Course; lessons: Lesson[] }) {
  const { chapter, chapters, show } = course;
  const pane = useRef<HTMLElement>(null);
  const name = chapter?.name;
  // Scroll before painting. Scrolling later could move a link that the user is about to click.
  useLayoutEffect(() => {
    if (name !== undefined) pane.current?.scrollTo({ top: 0 });
  }, [name]);
  return (
    <aside class="course" aria-label="Course" ref={pane}>
      <p class="pager">
        {chapter && (
          <button type="button" onClick={() => show("")}>
            All chapters
          </button>
        )}
        <button type="button" onClick={() => show(null)}>
          Close course
        </button>
      </p>
      {chapter ? (
        <ChapterText key={name} course={course} chapter={chapter} number={chapters.indexOf(chapter) + 1} />
      ) : (
        <Contents course={course} lessons={lessons} />
      )}
    </aside>
  );
}
