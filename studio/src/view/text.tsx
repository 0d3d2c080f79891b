/** The dialog to copy, edit and run the scenario, and to save its picture or its run. */

import { useEffect, useRef, useState } from "preact/hooks";
import { ScenarioSource } from "../engine/scenario_source";
import { createStudio, type Studio } from "../model/branches";
import { write } from "../model/link";
import { END } from "../model/opening";
import { SavePageButton, SavePictureButton } from "../share/buttons";
import type { Store } from "../studio";
import { ErrorBanner } from "./errors";

interface Props {
  store: Store;
  text: string;
  /** The partition on the stage. */
  partition: string | null;
  onClose: () => void;
}

export function TextDialog({ store, text, partition, onClose }: Props) {
  const dialog = useRef<HTMLDialogElement>(null);
  const area = useRef<HTMLTextAreaElement>(null);
  const [draft, setDraft] = useState(text);
  const [status, setStatus] = useState("");
  useEffect(() => dialog.current?.showModal(), []);
  const copy = async (what: string, name: string) => {
    try {
      await navigator.clipboard.writeText(what);
      setStatus(`${name} copied.`);
    } catch {
      area.current?.select();
      setStatus("The browser denied clipboard access. The scenario is selected; copy it manually.");
    }
  };
  const { studio, view } = store;
  const isEdited = draft !== text;
  // The steps of an edited scenario are others, so it opens at the first.
  const editedView = { ...view, message: null };
  const link = async () => {
    if (!isEdited) return location.href;
    return new URL(await write({ text: draft, others: [], branch: 0, run: 0, at: 0 }, editedView), location.href).href;
  };
  const load = async (current: Studio) => {
    if (!isEdited) return current;
    const source = new ScenarioSource(store.engine);
    return createStudio({ source }, { text: draft, reports: await source.run(draft) }, current.run);
  };
  return (
    <dialog class="export" ref={dialog} aria-labelledby="text-title" onClose={onClose}>
      <h2 id="text-title">Export scenario</h2>
      <p>
        Save it as <code>mine.kdl</code> and run it with <code>klamm scenario run mine.kdl</code>.
      </p>
      <ErrorBanner error={store.error} onDismiss={store.dismissError} />
      <textarea
        ref={area}
        aria-label="Scenario"
        spellcheck={false}
        value={draft}
        onInput={(event) => setDraft(event.currentTarget.value)}
      />
      <p class="quick">
        <button type="button" class="primary" onClick={() => copy(draft, "Scenario")}>
          Copy
        </button>
        <button type="button" onClick={async () => copy(await link(), "Link")}>
          Copy link
        </button>
        <button
          type="button"
          disabled={!isEdited}
          onClick={async () => {
            if (await store.openText(draft, view.isLesson ? undefined : END)) dialog.current?.close();
          }}
        >
          Run scenario
        </button>
        <button type="button" onClick={() => dialog.current?.close()}>
          Close
        </button>
      </p>
      <p class="quick">
        <SavePictureButton size="normal" />
        {studio && (
          <SavePageButton
            load={() => load(studio)}
            view={isEdited ? editedView : view}
            partition={partition}
            onStatus={setStatus}
          />
        )}
        <span role="status">{status}</span>
      </p>
    </dialog>
  );
}
