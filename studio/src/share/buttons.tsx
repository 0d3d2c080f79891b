/** The buttons that save the stage as a picture, and the run as a web page. */

import { useState } from "preact/hooks";
import { RejectedError } from "../engine/error";
import type { Studio } from "../model/branches";
import type { View } from "../model/link";
import { offlinePage } from "./offline_page";
import { stagePicture } from "./picture";

function download(name: string, type: string, text: string): void {
  const link = document.createElement("a");
  link.download = name;
  link.href = URL.createObjectURL(new Blob([text], { type }));
  link.click();
  // The browser reads the file's content after the click has returned.
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

export function SavePictureButton({ size = "small" }: { size?: "small" | "normal" }) {
  const save = () => {
    const stage = document.querySelector("section.stage");
    if (stage) download("klamm.svg", "image/svg+xml", stagePicture(stage));
  };
  return (
    <button type="button" class={size === "small" ? size : undefined} onClick={save}>
      Save picture as SVG
    </button>
  );
}

interface Props {
  /** Returns the run to save. */
  load: () => Promise<Studio>;
  view: View;
  /** The partition on the stage. */
  partition: string | null;
  onStatus: (text: string) => void;
}

export function SavePageButton({ load, view, partition, onStatus }: Props) {
  const [isBusy, setBusy] = useState(false);
  const save = async () => {
    if (isBusy) return;
    setBusy(true);
    onStatus("Collecting the messages…");
    try {
      download("klamm.html", "text/html", await offlinePage(await load(), view, partition));
      onStatus("Saved klamm.html.");
    } catch (error) {
      const [first] = error instanceof RejectedError ? error.diagnostics : [];
      onStatus(`Cannot save the run. ${first ? `Line ${first.line}: ${first.message}` : (error as Error).message}`);
    } finally {
      setBusy(false);
    }
  };
  return (
    <button type="button" aria-disabled={isBusy} onClick={save}>
      Save run as HTML
    </button>
  );
}
