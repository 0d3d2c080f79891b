/** A step's messages, as an animation over the node diagram and as a list. */

import type { RefObject } from "preact";
import { useEffect, useLayoutEffect, useMemo, useState } from "preact/hooks";
import type { Message } from "../engine/step_details";
import { clusterTime, type MessageAnimation, type MessageSummary, summarize } from "../model/messages";
import type { Cut } from "../model/report";
import { time } from "../model/report";
import { useLayout } from "./layout";
import { reducedMotion } from "./motion";
import { Wires } from "./wires";

interface Props {
  /** The element that the animation covers. */
  place: RefObject<HTMLElement | null>;
  animation: MessageAnimation;
  /** Null while loading. */
  messages: Message[] | null;
  /** The display name of each node and client. */
  names: Map<string, string>;
  cuts: Cut[];
}

export function Messages({ place, animation, messages, names, cuts }: Props) {
  const [at, setAt] = useState(animation.length);
  const [isPlaying, setPlaying] = useState(false);
  const layout = useLayout(place, animation);
  useLayoutEffect(() => {
    setAt(animation.length);
    setPlaying(false);
  }, [animation]);
  useEffect(() => {
    if (!isPlaying) return;
    let before = performance.now();
    let frame = requestAnimationFrame(function show(now) {
      const passed = now - before;
      before = now;
      setAt((at) => Math.min(animation.length, at + passed));
      frame = requestAnimationFrame(show);
    });
    return () => cancelAnimationFrame(frame);
  }, [isPlaying, animation]);
  useEffect(() => {
    if (at >= animation.length) setPlaying(false);
  }, [at, animation]);
  return (
    <>
      <Wires layout={layout} animation={animation} at={at} cuts={cuts} />
      <div class="playback">
        {animation.length > 0 && (
          <>
            <button
              type="button"
              class="small"
              onClick={() => {
                if (at >= animation.length) setAt(0);
                setPlaying(!isPlaying);
              }}
            >
              {isPlaying ? "Pause" : "Replay"}
            </button>
            <input
              type="range"
              aria-label="Time within the step"
              aria-valuetext={time(clusterTime(animation, at))}
              min="0"
              max={animation.length}
              step={animation.length / 100}
              value={at}
              onInput={(event) => {
                setPlaying(false);
                setAt(Number(event.currentTarget.value));
              }}
            />
            <output>{time(clusterTime(animation, at))}</output>
          </>
        )}
        <List messages={messages} names={names} />
      </div>
    </>
  );
}

function List({ messages, names }: Pick<Props, "messages" | "names">) {
  const [isOpen, setOpen] = useState(reducedMotion.matches);
  const all = useMemo(() => (isOpen ? summarize(messages ?? []) : []), [isOpen, messages]);
  if (!messages) return null;
  if (!messages.length) return <small>No messages.</small>;
  return (
    <details open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{messages.length === 1 ? "1 message" : `${messages.length} messages`}</summary>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users must be able to scroll the list */}
      <ol class="message-list" tabIndex={0}>
        {all.map((summary) => (
          <li
            key={`${summary.from} ${summary.to} ${summary.api} ${summary.kind} ${summary.delivery}`}
            class={summary.delivery}
          >
            <small>{time(summary.first_ms)}</small> {describe(summary, names)}
          </li>
        ))}
      </ol>
    </details>
  );
}

const KIND_LABELS = { request: "request", response: "response", failure: "broken connection" };

function describe({ from, to, api, kind, delivery, count }: MessageSummary, names: Props["names"]): string {
  const name = (place: string) => names.get(place) ?? place;
  const times = count > 1 ? `, ${count} times` : "";
  return `${name(from)} → ${name(to)}: ${api} ${KIND_LABELS[kind]}${times}${delivery === "arrives" ? "" : `, ${delivery}`}`;
}
