/** The studio's state and actions, independent of rendering. */

import { useCallback, useEffect, useMemo, useRef, useState } from "preact/hooks";
import { Engine } from "./engine/engine";
import { RejectedError } from "./engine/error";
import { readOpenedFile } from "./engine/files";
import { openFinishedRuns } from "./engine/finished_run";
import { atMoment } from "./engine/moment";
import { partText } from "./engine/parts";
import { Recorded } from "./engine/recorded";
import { ScenarioSource } from "./engine/scenario_source";
import { start } from "./engine/start";
import { type ExplainQuery, type Explanation, NO_DETAILS, type StepDetails } from "./engine/step_details";
import { type Branch, clampSelection, createStudio, type Studio, select } from "./model/branches";
import { type Lesson, lessons } from "./model/lessons";
import { hash, type LinkState, read, readSelection, type Selection, STEPS_VIEW, type View, write } from "./model/link";
import { END, opening } from "./model/opening";
import type { Diagnostic, Run, TimelineEntry } from "./model/report";
import { parseRoute } from "./model/route";
import { NEW_CLUSTER } from "./model/text";
import { PLAY_ID } from "./play/cluster_settings";
import { EXPERIMENT_ID } from "./play/experiments";
import { lastCluster, rememberCluster } from "./play/last_cluster";

/** A studio that was just opened, and the view in which it is shown. */
interface Opened {
  studio: Studio;
  view: View;
}

/** An error to display. */
export interface DisplayError {
  message: string;
  diagnostics: Diagnostic[];
}

export interface Store {
  engine: Engine;
  lessons: Lesson[];
  studio: Studio | null;
  branch: Branch | null;
  run: Run | null;
  view: View;
  setView: (changes: Partial<View>) => void;
  busy: boolean;
  error: DisplayError | null;
  dismissError: () => void;
  /** Opens a scenario in free play at a step. Without a step, a scenario with notes opens as a lesson. */
  openText: (text: string, at?: number) => Promise<boolean>;
  /** Opens a recording or a scenario. */
  openFile: (file: File) => Promise<boolean>;
  show: (to: Partial<Pick<Studio, "branch" | "run" | "at">>) => void;
  /** Selects a time in the current run. */
  showMoment: (atMs: number) => Promise<boolean>;
  /** Replaces the state, unless it has changed since `from`. */
  replace: (from: Studio, to: Studio) => void;
  /** Runs a line of the scenario language at the selected step. */
  act: (line: string) => Promise<boolean>;
  /** Returns the messages, metrics and groups of a step in the current branch. */
  stepDetails: (at: number) => Promise<StepDetails>;
  /** Explains the state at the selected step, with one explanation per query. */
  why: (queries: ExplainQuery[]) => Promise<Explanation[]>;
  /** The name of the initial content and a function to return to it. Null while it is shown. */
  home: { name: string; open: () => void } | null;
}

export function useStore(): Store {
  const engine = useMemo(() => new Engine(), []);
  const texts = useMemo(() => new ScenarioSource(engine), [engine]);
  const all = useMemo(lessons, []);
  const first = useMemo(start, []);
  const [studio, setStudio] = useState<Studio | null>(null);
  const [view, setView] = useState<View>(STEPS_VIEW);
  /** The latest state, which is also current between renders. */
  const now = useRef<Studio | null>(null);
  /** The queue that serializes tasks. */
  const queue = useRef<Promise<unknown>>(Promise.resolve());
  const [busy, setBusy] = useState(false);
  const [error, setError] = useState<DisplayError | null>(null);
  /** The cache of step details. */
  const detailsCache = useMemo(() => new WeakMap<TimelineEntry, Promise<StepDetails>>(), []);
  /** The last state of the initial content. */
  const home = useRef<Studio | null>(null);

  /** The link to the current state, once it is known. */
  const currentLink = useRef<string | null>(null);

  const fail = useCallback((error: unknown) => {
    setError({
      message: (error as Error).message,
      diagnostics: error instanceof RejectedError ? error.diagnostics : [],
    });
  }, []);

  const change = useCallback((to: (studio: Studio | null) => Studio | null, view?: View) => {
    const before = now.current;
    now.current = to(before);
    setStudio(now.current);
    if (view) setView(view);
    // A message belongs to its step.
    else if (now.current !== before) setView((view) => (view.message ? { ...view, message: null } : view));
  }, []);

  /** Queues a task, and displays its error if it fails. */
  const work = useCallback(
    (task: (studio: Studio | null) => Promise<Studio | Opened>): Promise<boolean> => {
      setBusy(true);
      const done = queue.current.then(async () => {
        setError(null);
        try {
          const found = await task(now.current);
          if ("studio" in found) change(() => found.studio, found.view);
          else change(() => found);
          return true;
        } catch (error) {
          fail(error);
          return false;
        } finally {
          if (queue.current === done) setBusy(false);
        }
      });
      queue.current = done;
      return done;
    },
    [change, fail],
  );

  const load = useCallback(
    async (text: string, file: string | null, selection: Selection | null, link?: LinkState): Promise<Opened> => {
      const { others = [], branch = 0 } = link ?? {};
      const reports = await texts.run(text);
      const { run, at, view } = selection ?? opening(reports);
      const first = createStudio({ source: texts, file }, { text, reports }, run, at);
      const branches = [...first.branches];
      for (const other of others) branches.push({ ...other, reports: await texts.run(other.text) });
      const studio = clampSelection({ ...first, branches, branch: Math.min(branch, others.length), at });
      return { studio: selection?.atMs === undefined ? studio : await atMoment(studio, selection.atMs), view };
    },
    [texts],
  );

  const openText = useCallback(
    (text: string, at?: number) =>
      work(() => load(text, null, at === undefined ? null : { run: 0, at, view: STEPS_VIEW })),
    [load, work],
  );

  const openStart = useCallback(
    async (linked: Selection | null) => {
      if (first?.engine === "text") await work(() => load(first.text, null, linked));
      if (first?.engine === "reports") {
        const { reports, exported } = first;
        const saved = exported && { run: 0, at: exported.at, view: { ...STEPS_VIEW, ...exported.view } };
        const { run, at, view } = linked ?? saved ?? opening(reports);
        home.current = select(openFinishedRuns(reports, exported), { run, at });
        change(() => home.current, view);
      }
      if (first?.engine === "recorded") {
        await work(async () => {
          const recording = await partText("recording");
          home.current = await Recorded.open(engine, { name: first.name, recording }, first.said);
          return { studio: home.current, view: STEPS_VIEW };
        });
      }
    },
    [engine, first, load, work, change],
  );

  const openLink = useCallback(
    async (change?: HashChangeEvent) => {
      const route = parseRoute(hash(change));
      if (route && route.page !== "cluster") return;
      const link = (route?.isFreePlay && lastCluster()) || hash(change);
      if (route?.isFreePlay && link === currentLink.current) return history.replaceState(null, "", link);
      try {
        const linkState = await read(link);
        const selection = readSelection(link);
        const { file = null } = linkState ?? {};
        const text = linkState?.text ?? all.find((lesson) => lesson.file === file)?.text;
        if (linkState) {
          const isOpen = await work(async () => {
            if (text === undefined) throw new Error(`Lesson ${file} not found.`);
            return load(text, file, selection, linkState);
          });
          // Browsers fire no event for a link to the current URL. Appending `&` keeps the meaning
          // and makes the link clickable again.
          if (file && !isOpen && location.hash === link) history.replaceState(null, "", `${link}&`);
        } else if (route?.isFreePlay) await openText(NEW_CLUSTER, END);
        else if (first) await openStart(selection);
      } catch (error) {
        fail(new Error(`Invalid link. ${(error as Error).message}`));
      }
    },
    [all, first, load, work, openText, openStart, fail],
  );

  useEffect(() => {
    openLink();
    // The studio's own `replaceState` calls do not fire this event.
    window.addEventListener("hashchange", openLink);
    return () => window.removeEventListener("hashchange", openLink);
  }, [openLink]);

  useEffect(() => {
    if (studio && studio.source === home.current?.source) home.current = studio;
  }, [studio]);

  const branch = studio?.branches[studio.branch] ?? null;
  const shown = studio?.moment?.run ?? (studio && branch?.reports.runs[studio.run]) ?? null;

  useEffect(() => {
    currentLink.current = null;
    // A file with finished runs has its content, so its links have only the selection.
    const isFinished = first?.engine === "reports" && studio?.source === home.current?.source;
    if (!studio || !(studio.source.isText || isFinished)) return;
    const { file, branches, branch, run, at } = studio;
    const others = branches.flatMap(({ text, from }) => (from ? [{ text, from }] : []));
    let isStale = false;
    const atMs = studio.moment?.run.steps[at]?.at_ms;
    write({ file: file ?? undefined, text: branches[0]?.text, others, branch, run, at, atMs }, view).then(
      (fragment) => {
        if (isStale) return;
        currentLink.current = fragment;
        if (shown && [PLAY_ID, EXPERIMENT_ID].includes(shown.id)) rememberCluster(fragment);
        // The user may have left for the course or the gallery.
        const { page = "cluster" } = parseRoute(location.hash) ?? {};
        if (page === "cluster") history.replaceState(null, "", fragment);
      },
    );
    return () => {
      isStale = true;
    };
  }, [studio, view]);

  const openFile = (file: File): Promise<boolean> =>
    work(async () => {
      const found = await readOpenedFile(file);
      if ("recording" in found) return { studio: await Recorded.open(engine, found), view: STEPS_VIEW };
      return load(found.text, null, null);
    });

  const workOnCluster = (task: (studio: Studio) => Promise<Studio>): Promise<boolean> =>
    work(async (studio) => {
      if (!studio) throw new Error("No cluster is open yet.");
      return task(studio);
    });

  const stepDetails = useCallback(
    (at: number) => {
      const entry = shown?.steps[at];
      if (!studio || !entry) return Promise.resolve(NO_DETAILS);
      const found = detailsCache.get(entry) ?? studio.source.stepDetails(studio, at);
      detailsCache.set(entry, found);
      found.catch(() => detailsCache.delete(entry));
      return found;
    },
    [studio, shown, detailsCache],
  );

  const before = home.current;
  return {
    engine,
    lessons: all,
    studio,
    branch,
    run: shown,
    view,
    setView: (changes) => setView((view) => ({ ...view, ...changes })),
    busy,
    error,
    dismissError: () => setError(null),
    openText,
    openFile,
    show: (to) => change((studio) => studio && select(studio, to)),
    showMoment: (atMs) => workOnCluster((studio) => atMoment(studio, atMs)),
    replace: (from, to) => change((studio) => (studio === from ? to : studio)),
    act: (line) => workOnCluster((studio) => studio.source.act(studio, line)),
    stepDetails,
    why: async (queries) => studio?.source.why(studio, queries) ?? [],
    home:
      studio && before && before.source !== studio.source
        ? { name: before.name ?? "", open: () => change(() => home.current, STEPS_VIEW) }
        : null,
  };
}
