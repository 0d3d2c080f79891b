/** The learner's position and progress in the course. */

import { useCallback, useEffect, useMemo, useRef, useState } from "preact/hooks";
import { hash } from "../model/link";
import type { Failure } from "../model/report";
import type { Way } from "../model/ways";
import type { Desk } from "../studio";
import { type Chapter, chapters, place, type Scene, type Task } from "./chapters";
import { done, keepDone, keepOpen, open } from "./memory";

/** The active scene or task, and the branch that was shown before it. */
interface Doing {
  name: string;
  what: Scene | Task;
  before: Way | undefined;
  /** The lesson that has already been moved to the scene's first step. */
  begun: Way | null;
}

export interface Course {
  chapters: Chapter[];
  /** The open chapter, or null if the table of contents is shown. */
  chapter: Chapter | null;
  isOpen: boolean;
  done: ReadonlySet<string>;
  /** The key of the active scene or task. */
  doing: string | null;
  /** The task's expectations that still fail. */
  missing: Failure[];
  show: (name: string | null) => void;
  begin: (name: string, task: Task) => void;
}

/** Returns the chapter and scene in the URL fragment. */
function asked(change?: HashChangeEvent): { chapter: string; scene: number } | null {
  const parts = new URLSearchParams(hash(change).slice(1));
  const chapter = parts.get("chapter");
  return chapter === null ? null : { chapter, scene: Number(parts.get("scene") ?? Number.NaN) };
}

export function useCourse(desk: Desk, onPredict: (predicts: boolean) => void): Course {
  const { studio, engine, run, way } = desk;
  const all = useMemo(chapters, []);
  const [name, setName] = useState(() => asked()?.chapter ?? open());
  const [finished, setFinished] = useState(done);
  const [doing, setDoing] = useState<Doing | null>(null);
  const [missing, setMissing] = useState<Failure[]>([]);
  const lesson = studio?.ways[0];
  const shown = useRef(lesson);
  shown.current = lesson;

  const show = useCallback((name: string | null) => {
    setName(name);
    keepOpen(name);
  }, []);

  const finish = useCallback((name: string) => {
    setFinished((before) => {
      if (before.has(name)) return before;
      const now = new Set(before).add(name);
      keepDone(now);
      return now;
    });
  }, []);

  // Follow links to chapters and scenes; the studio itself opens the lesson in the link. The
  // listener is never replaced, because a click during the replacement would be lost.
  useEffect(() => {
    const follow = (change?: HashChangeEvent) => {
      const to = asked(change);
      if (!to) return;
      show(to.chapter);
      const what = all.find(({ name }) => name === to.chapter)?.parts[to.scene];
      if (what?.kind !== "scene") return setDoing(null);
      setDoing({ name: `${to.chapter}/${to.scene}`, what, before: shown.current, begun: null });
      onPredict(what.asks);
    };
    follow();
    window.addEventListener("hashchange", follow);
    return () => window.removeEventListener("hashchange", follow);
  }, [all, show, onPredict]);

  useEffect(() => {
    if (doing?.what.kind !== "scene" || !studio || !lesson || studio.file !== doing.what.file) return;
    const { run, first, last } = place(doing.what, lesson.reports.runs);
    if (doing.begun !== lesson) {
      if (lesson === doing.before) return;
      // The user may have switched to something else since this render.
      setDoing((now) => (now === doing ? { ...doing, begun: lesson } : now));
      desk.show({ way: 0, run, at: first });
      // On a small screen, the steps and the cluster view are below the text.
      if (matchMedia("(max-width: 60rem)").matches) document.querySelector(".steps")?.scrollIntoView();
    } else if (studio.way === 0 && studio.run === run && studio.at >= last) finish(doing.name);
  }, [doing, studio, lesson, desk.show, finish]);

  useEffect(() => {
    if (doing?.what.kind !== "task" || !way || way === doing.before) return;
    const { text, goal } = doing.what;
    if (!way.text.startsWith(text.trimEnd())) return setDoing((now) => (now === doing ? null : now));
    let isOld = false;
    engine.run(`${way.text.trimEnd()}\n${goal}\n`).then(
      ({ runs }) => {
        if (isOld) return;
        const failures = runs[0]?.steps.at(-1)?.failures ?? [];
        setMissing(failures);
        if (runs[0]?.held) finish(doing.name);
      },
      // The cluster view already reports the error.
      () => {},
    );
    return () => {
      isOld = true;
    };
  }, [doing, way, engine, finish]);

  const begin = (name: string, task: Task) => {
    setMissing([]);
    onPredict(false);
    setDoing({ name, what: task, before: way ?? undefined, begun: null });
    desk.openText(task.text);
  };

  return {
    chapters: all,
    chapter: all.find((one) => one.name === name) ?? null,
    isOpen: name !== null,
    done: finished,
    doing: run ? (doing?.name ?? null) : null,
    missing,
    show,
    begin,
  };
}
