/** The studio's root component, which shows the page that the URL fragment names. */

import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import { ChapterPage } from "../course/chapter";
import { Contents } from "../course/contents";
import { SummaryPage } from "../course/summary";
import { hasEngine } from "../engine/engine";
import { start } from "../engine/start";
import { hash } from "../model/link";
import { parseRoute, type Route } from "../model/route";
import { PlayPage } from "../play/page";
import { useStore } from "../studio";
import { EngineMissing } from "./engine_missing";
import { Gallery } from "./gallery";
import { Header } from "./header";

/** Returns the linked page. The default is the embedded run if there is one, or else the course. */
function currentRoute(change?: HashChangeEvent): Route {
  return parseRoute(hash(change)) ?? (start() ? { page: "cluster", isFreePlay: false } : { page: "contents" });
}

const isFreePlay = (route: Route): boolean => route.page === "cluster" && route.isFreePlay;

export function App() {
  const store = useStore();
  const [route, setRoute] = useState(() => currentRoute());
  const [navigations, setNavigations] = useState(0);
  const [isRunning, setRunning] = useState(isFreePlay(route));
  useLayoutEffect(() => {
    const follow = (change: HashChangeEvent) => {
      const next = currentRoute(change);
      setRoute(next);
      setNavigations((count) => count + 1);
      setRunning(isFreePlay(next));
      scrollTo(0, 0);
    };
    addEventListener("hashchange", follow);
    return () => removeEventListener("hashchange", follow);
  }, []);
  useEffect(() => {
    if (route.page === "contents" || route.page === "gallery") document.title = "klamm studio";
  }, [route]);

  const showsFinishedRuns = start()?.engine === "reports" && route.page === "cluster" && !route.isFreePlay;
  if (!hasEngine() && !showsFinishedRuns)
    return <EngineMissing isBranch={route.page === "cluster" && !route.isFreePlay} />;

  const openFile = (file: File) => {
    if (route.page !== "cluster") history.pushState(null, "", "#cluster");
    setRoute({ page: "cluster", isFreePlay: false });
    setRunning(false);
    return store.openFile(file);
  };
  if (route.page === "cluster") {
    return <PlayPage store={{ ...store, openFile }} isRunning={isRunning} onRun={setRunning} />;
  }
  return (
    <>
      <Header current={route.page === "gallery" ? "gallery" : "course"} openFile={openFile} />
      {route.page === "gallery" && <Gallery key={route.query} lessons={store.lessons} query={route.query} />}
      {route.page === "contents" && <Contents engine={store.engine} />}
      {route.page === "summary" && <SummaryPage />}
      {route.page === "chapter" && (
        <ChapterPage
          engine={store.engine}
          name={route.chapter}
          part={route.part}
          position={route.position}
          navigations={navigations}
        />
      )}
    </>
  );
}
