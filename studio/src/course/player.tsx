/** The parts that scenes and tasks share. */

import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import type { Engine } from "../engine/engine";
import { write } from "../model/link";
import type { Position } from "../model/route";
import { SavePictureButton } from "../share/buttons";
import { Callout, CopyButton, Dialog, Icon } from "../ui";
import { isEmbedded } from "../view/embed";
import type { Inspector } from "./stage";

export interface PlayerProps {
  engine: Engine;
  /** The terms that earlier scenes have introduced. */
  terms: string[];
  /** The link to the next part of the course. */
  next: { href: string; label: string };
  /** The position that the link names, which may be out of range. */
  start: Position;
  /** Stores a new position in the URL. */
  onMove: (to: Partial<Position>) => void;
  onComplete: () => void;
}

/** Returns the inspector for step `at` of a scenario. */
export function inspector(engine: Engine, text: string, at: number): Inspector {
  return {
    groups: async () => (await engine.stepDetails(text, 0, at)).groups,
    why: (queries) => engine.opened({ text, run: 0, steps: at + 1 }, (cluster) => cluster.why(queries)),
    playback: (step, partitions, subject) => engine.playback(text, 0, step, partitions, subject),
    lookup: (query) => engine.opened({ text, run: 0, steps: at + 1 }, (cluster) => cluster.lookup(query)),
  };
}

/** Scrolls a small screen past the header, so that it shows the stage and the start of the text. */
export function useScrollToStage(dependencies: unknown[]): void {
  useLayoutEffect(() => {
    if (!isEmbedded()) document.querySelector(".stage-clients")?.scrollIntoView();
  }, dependencies);
}

/** Takes the place of the stage until the cluster is running. */
export function StagePlaceholder({ error }: { error: string | null }) {
  return (
    <div class="card stage">
      {error ? (
        <Callout tone="bad" title="The cluster failed to start" role="alert">
          {error}
        </Callout>
      ) : (
        <p class="loading" role="status">
          Starting brokers…
        </p>
      )}
    </div>
  );
}

/** A button that shows the scenario behind the stage. `at` is the index of its last step. */
export function ScenarioButton({ text, at }: { text: string; at: number }) {
  const [isOpen, setOpen] = useState(false);
  const [link, setLink] = useState<string>();
  useEffect(() => {
    if (isOpen) write({ text, others: [], branch: 0, run: 0, at }).then(setLink);
  }, [isOpen, text, at]);
  return (
    <>
      <button type="button" class="ghost small" onClick={() => setOpen(true)}>
        <Icon name="code" />
        Show scenario
      </button>
      {isOpen && (
        <Dialog title="The scenario so far" onClose={() => setOpen(false)}>
          <div class="stack">
            <p>
              Save it as <code>mine.kdl</code> and run it with <code>klamm scenario run mine.kdl</code>.
            </p>
            <pre class="code-block">{text}</pre>
            <p class="row">
              <a class="button small primary" href={link}>
                Continue in free play
              </a>
              <CopyButton text={text} label="Copy scenario" />
              <SavePictureButton />
            </p>
          </div>
        </Dialog>
      )}
    </>
  );
}
