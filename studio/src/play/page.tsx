/** The page of a scenario, a recording or a new cluster. It shows a lesson or free play. */

import { useEffect } from "preact/hooks";
import { runTitle } from "../model/report";
import type { Store } from "../studio";
import { EmptyState } from "../ui";
import { ErrorBanner } from "../view/errors";
import { Header } from "../view/header";
import { Subject } from "../view/subject";
import { FreePlay } from "./free_play";
import { LessonPlayer } from "./lesson";
import type { PlayerProps } from "./player";

interface Props {
  store: Store;
  /** Whether the clock runs while the last step is selected. */
  isRunning: boolean;
  onRun: (isRunning: boolean) => void;
}

export function PlayPage({ store, isRunning, onRun }: Props) {
  const { studio, branch, run } = store;
  useEffect(() => {
    if (run) document.title = `${runTitle(run)} (klamm studio)`;
  }, [run]);
  const player: PlayerProps | null =
    studio && branch && run?.steps.length ? { store, studio, branch, run, onRun } : null;
  return (
    <>
      <Header current={studio?.file ? "gallery" : "cluster"} openFile={store.openFile} />
      <Subject studio={studio} home={store.home} />
      {player && store.view.isLesson && (
        // The answers belong to one run.
        <LessonPlayer key={player.run} {...player} />
      )}
      {player && !store.view.isLesson && <FreePlay {...player} isRunning={isRunning} />}
      {!player && (
        <main class="page">
          <ErrorBanner error={store.error} onDismiss={store.dismissError} />
          {store.error || (!store.busy && (run || location.hash === "#cluster")) ? (
            <EmptyState title="No cluster is open" action={<a href="#play">Start a new cluster</a>} />
          ) : (
            <p class="loading" role="status">
              Starting brokers…
            </p>
          )}
        </main>
      )}
    </>
  );
}
