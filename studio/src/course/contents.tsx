/** The table of contents: all chapters with their progress, and all lessons. */

import { useState } from "preact/hooks";
import { grouped, type Lesson, search } from "../model/lessons";
import { activityKeys } from "./chapters";
import type { Course } from "./course";

export function Contents({ course, lessons }: { course: Course; lessons: Lesson[] }) {
  const [text, setText] = useState("");
  return (
    <>
      <h2>How Kafka replicates</h2>
      <p>
        Each chapter explains one concept, with scenes that run on real brokers and a task in which you break something.
        You predict each outcome before you see it.
      </p>
      <ol class="chapters">
        {course.chapters.map((chapter) => {
          const all = activityKeys(chapter);
          const done = all.filter((name) => course.done.has(name)).length;
          return (
            <li key={chapter.name}>
              <a href={chapter.href}>{chapter.title}</a>{" "}
              {done > 0 && <small>{done === all.length ? "✓ done" : `${done} of ${all.length}`}</small>}
              <span>{chapter.about}</span>
            </li>
          );
        })}
      </ol>
      <h2>All scenarios</h2>
      <label class="search">
        Search{" "}
        <input
          type="search"
          value={text}
          placeholder="zombie"
          onInput={(event) => setText(event.currentTarget.value)}
        />
      </label>
      {text.trim() ? (
        <Found lessons={search(lessons, text)} />
      ) : (
        grouped(lessons).map(({ about, lessons }) => (
          <details key={about}>
            <summary>{about}</summary>
            <Titles lessons={lessons} />
          </details>
        ))
      )}
    </>
  );
}

function Found({ lessons }: { lessons: Lesson[] }) {
  return (
    <>
      <p role="status">{lessons.length ? `${lessons.length} found` : "No matching scenarios."}</p>
      <Titles lessons={lessons} />
    </>
  );
}

function Titles({ lessons }: { lessons: Lesson[] }) {
  return (
    <ul>
      {lessons.map(({ file, id, title }) => (
        <li key={file}>
          <a href={`#lesson=${file}`}>{title}</a> <small>{id}</small>
        </li>
      ))}
    </ul>
  );
}
