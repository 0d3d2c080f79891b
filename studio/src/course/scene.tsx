/** Plays a scene: one caption at a time next to the stage, with questions in between. */

import { useState } from "preact/hooks";
import { Icon } from "../ui";
import { lastEntry, placeOf, scenario, useRun } from "./beats";
import type { Scene } from "./chapters";
import { inspector, type PlayerProps, ScenarioButton, StagePlaceholder } from "./player";
import { COURSE_MARKUP } from "./prose";
import { Stage } from "./stage";
import { Story } from "./story";

export function ScenePlayer({ scene, engine, terms, next, start, onMove, onComplete }: PlayerProps & { scene: Scene }) {
  const { beats } = scene;
  const { run, error } = useRun(engine, beats);
  const [{ at, isForward }, setPosition] = useState({ at: Math.min(start.step, beats.length - 1), isForward: false });
  const [message, setMessage] = useState<number | null>(start.message ?? null);
  /** The latest beat whose animation has ended. */
  const [settled, setSettled] = useState<number | null>(null);

  const go = (to: number) => {
    setPosition({ at: to, isForward: to > at });
    setMessage(null);
    onMove({ step: to });
    if (to === beats.length - 1) onComplete();
  };
  const seen = beats.slice(0, at + 1);
  const to = run ? lastEntry(run, seen) : 0;
  const known = new Set([...terms, ...seen.flatMap(({ terms }) => terms)]);
  const { owner, messages } = placeOf(beats, at);
  return (
    <div class="course-player">
      <Story
        title={scene.title}
        beats={beats}
        at={at}
        markup={COURSE_MARKUP}
        isReady={Boolean(run)}
        isSettled={settled === at}
        onGo={go}
        tools={<ScenarioButton text={scenario(seen)} at={to} />}
        exit={
          <a class="button primary" href={next.href}>
            {next.label}
            <Icon name="arrow-right" />
          </a>
        }
      />
      {run ? (
        <Stage
          run={run}
          inspector={inspector(engine, scenario(beats), to)}
          from={owner ? lastEntry(run, beats.slice(0, owner)) : to}
          to={to}
          isAnimated={isForward}
          messages={messages}
          subject={scene.subject}
          initialMessage={message}
          onMessage={(position) => onMove({ step: at, message: position ?? undefined })}
          onSettled={() => setSettled(at)}
          showsSegments={scene.shows?.includes("segments") && known.has("segments")}
          showsIndex={scene.shows?.includes("index") && known.has("offset index")}
          hidesLosses={beats.slice(at + 1).some(({ question }) => question)}
          terms={known}
        />
      ) : (
        <StagePlaceholder error={error} />
      )}
    </div>
  );
}
