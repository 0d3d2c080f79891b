/** The learner's position and progress in the course. */

import { useCallback, useEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Branch } from "../model/branches";
import { hash } from "../model/link";
import type { Failure } from "../model/report";
import type { Store } from "../studio";
import { type Chapter, chapters, locateScene, type Scene, type Task } from "./chapters";
import { done, open, saveDone, saveOpen } from "./storage";

/** The active scene or task, and the branch that was shown before it. */
interface Activity {
  name: string;
  what: Scene | Task;
  before: Branch | undefined;
  /** The lesson that has already been moved to the scene's first step. */
  started: Branch | null;
}

export interface Course {
  chapters: Chapter[];
  /** The open chapter, or null if the table of contents is shown. */
  chapter: Chapter | null;
  isOpen: boolean;
  done: ReadonlySet<string>;
  /** The key of the active scene or task. */
  activity: string | null;
  /** The task's expectations that still fail. */
  missing: Failure[];
  show: (name: string | null) => void;
  startTask: (name: string, task: Task) => void;
}

/** Returns the chapter and scene in the URL fragment. */
function linkTarget(change?: HashChangeEvent): { chapter: string; scene: number } | null {
  const parts = new URLSearchParams(hash(change).slice(1));
  const chapter = parts.get("chapter");
  return chapter === null ? null : { chapter, scene: Number(parts.get("scene") ?? Number.NaN) };
}

export function useCourse(store: Store, onPredict: (isPredicting: boolean) => void): Course {
  const { studio, engine, run, branch } = store;
  const all = useMemo(chapters, []);
  const [name, setName] = useState(() => linkTarget()?.chapter ?? open());
  const [finished, setFinished] = useState(done);
  const [activity, setActivity] = useState<Activity | null>(null);
  const [missing, setMissing] = useState<Failure[]>([]);
  const lesson = studio?.branches[0];
  const shown = useRef(lesson);
  shown.current = lesson;

  const show = useCallback((name: string | null) => {
    setName(name);
    saveOpen(name);
  }, []);

  const finish = useCallback((name: string) => {
    setFinished((before) => {
      if (before.has(name)) return before;
      const now = new Set(before).add(name);
      saveDone(now);
      return now;
    });
  }, []);

  // Follow links to chapters and scenes; the studio itself opens the lesson in the link. The
  // listener is never replaced, because a click during the replacement would be lost.
  useEffect(() => {
    const follow = (change?: HashChangeEvent) => {
      const to = linkTarget(change);
      if (!to) return;
      show(to.chapter);
      const what = all.find(({ name }) => name === to.chapter)?.parts[to.scene];
      if (what?.kind !== "scene") return setActivity(null);
      setActivity({ name: `${to.chapter}/${to.scene}`, what, before: shown.current, started: null });
      onPredict(what.asks);
    };
    follow();
    window.addEventListener("hashchange", follow);
    return () => window.removeEventListener("hashchange", follow);
  }, [all, show, onPredict]);

  useEffect(() => {
    if (activity?.what.kind !== "scene" || !studio || !lesson || studio.file !== activity.what.file) return;
    const { run, first, last } = locateScene(activity.what, lesson.reports.runs);
    if (activity.started !== lesson) {
      if (lesson === activity.before) return;
      // The user may have switched to something else since this render.
      setActivity((now) => (now === activity ? { ...activity, started: lesson } : now));
      store.show({ branch: 0, run, at: first });
      // On a small screen, the steps and the cluster view are below the text.
      if (matchMedia("(max-width: 60rem)").matches) document.querySelector(".steps")?.scrollIntoView();
    } else if (studio.branch === 0 && studio.run === run && studio.at >= last) finish(activity.name);
  }, [activity, studio, lesson, store.show, finish]);

  useEffect(() => {
    if (activity?.what.kind !== "task" || !branch || branch === activity.before) return;
    const { text, goal } = activity.what;
    if (!branch.text.startsWith(text.trimEnd())) return setActivity((now) => (now === activity ? null : now));
    let isStale = false;
    engine.run(`${branch.text.trimEnd()}\n${goal}\n`).then(
      ({ runs }) => {
        if (isStale) return;
        const failures = runs[0]?.steps.at(-1)?.failures ?? [];
        setMissing(failures);
        if (runs[0]?.passed) finish(activity.name);
      },
      // The cluster view already reports the error.
      () => {},
    );
    return () => {
      isStale = true;
    };
  }, [activity, branch, engine, finish]);

  const startTask = (name: string, task: Task) => {
    setMissing([]);
    onPredict(false);
    setActivity({ name, what: task, before: branch ?? undefined, started: null });
    store.openText(task.text);
  };

  return {
    chapters: all,
    chapter: all.find((one) => one.name === name) ?? null,
    isOpen: name !== null,
    done: finished,
    activity: run ? (activity?.name ?? null) : null,
    missing,
    show,
    startTask,
  };
}
