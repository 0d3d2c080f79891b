/** A chapter's page: links to its parts, and the selected scene or task. */

import { useEffect, useMemo, useState } from "preact/hooks";
import type { Engine } from "../engine/engine";
import { chapterLink, type Position, parseRoute, SUMMARY_LINK } from "../model/route";
import { Dialog, EmptyState, Icon } from "../ui";
import { chapters, termsBefore } from "./chapters";
import { complete, progress } from "./progress";
import { Prose } from "./prose";
import { ScenePlayer } from "./scene";
import { TaskPlayer } from "./task";

interface Props {
  engine: Engine;
  name: string;
  part: number;
  position: Position;
  /** The number of links that were followed. Each one restarts the player, even within the same part. */
  navigations: number;
}

export function ChapterPage({ engine, name, part: linked, position, navigations }: Props) {
  const all = useMemo(chapters, []);
  const [, setCompletions] = useState(0);
  const [showsNotes, setShowsNotes] = useState(false);
  const index = all.findIndex((chapter) => chapter.name === name);
  const [chapter, following] = [all[index], all[index + 1]];
  useEffect(() => {
    setShowsNotes(false);
    if (chapter) document.title = `${chapter.title} (klamm studio)`;
  }, [chapter]);
  if (!chapter) {
    return (
      <main class="page">
        <EmptyState title="Chapter not found" action={<a href="#course">All chapters</a>}>
          The course has no chapter named “{name}”.
        </EmptyState>
      </main>
    );
  }
  const part = chapter.parts.includes(linked) ? chapter.parts.indexOf(linked) : chapter.scenes.length;
  const scene = chapter.scenes[part];
  const titles = [...chapter.scenes.map(({ title }) => title), "Task"];
  const done = progress(chapter);
  const afterTask = following
    ? { href: chapterLink(following.name), label: "Next chapter" }
    : { href: SUMMARY_LINK, label: "Summary" };
  const shared = {
    engine,
    terms: termsBefore(all.slice(0, index + 1), part),
    next: scene
      ? {
          href: chapterLink(name, chapter.parts[part + 1]),
          label: chapter.scenes[part + 1] ? "Next scene" : "Go to the task",
        }
      : afterTask,
    start: position,
    onMove: (to: Partial<Position>) => {
      // The URL changes before the event that replaces this page.
      const route = parseRoute(location.hash);
      const isCurrent = route?.page === "chapter" && route.chapter === name && route.part === linked;
      if (isCurrent) history.replaceState(null, "", chapterLink(name, linked, to));
    },
    onComplete: () => {
      complete(chapter, part);
      setCompletions((count) => count + 1);
    },
  };
  return (
    <main class="course-chapter">
      <div class="course-bar">
        <h2>
          <span class="quiet">{index + 1}.</span> {chapter.title}
        </h2>
        <nav aria-label="Parts of this chapter">
          {titles.map((title, at) => (
            <a
              key={title}
              title={title}
              href={chapterLink(name, chapter.parts[at])}
              aria-current={at === part ? "step" : undefined}
            >
              <span class={done[at] ? "course-part-number done" : "course-part-number"}>
                {done[at] ? <Icon name="check" /> : at + 1}
              </span>
              <span class="course-part-title">{title}</span>
              {done[at] && <span class="visually-hidden">, complete</span>}
            </a>
          ))}
        </nav>
        <button type="button" class="ghost small" onClick={() => setShowsNotes(true)}>
          <Icon name="info" />
          Reference notes
        </button>
      </div>
      {scene ? (
        <ScenePlayer key={navigations} scene={scene} {...shared} />
      ) : (
        <TaskPlayer key={navigations} task={chapter.task} {...shared} />
      )}
      {showsNotes && (
        <Dialog title={`${chapter.title}: reference notes`} class="course-notes" onClose={() => setShowsNotes(false)}>
          <p class="quiet">These notes are optional, and use terms from later chapters.</p>
          <Prose html={chapter.notes} />
        </Dialog>
      )}
    </main>
  );
}
