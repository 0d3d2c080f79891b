/** A step's messages, as an animation over the node diagram and as a list. */

import type { RefObject } from "preact";
import { useEffect, useLayoutEffect, useMemo, useState } from "preact/hooks";
import type { Message } from "../engine/moment";
import type { Cut } from "../model/faults";
import { clusterTime, type Film, type Talk, talks } from "../model/film";
import { time } from "../model/report";
import { useGround } from "./ground";
import { Wires } from "./wires";

const isCalm = matchMedia("(prefers-reduced-motion: reduce)");

interface Props {
  /** The element that the animation covers. */
  place: RefObject<HTMLElement | null>;
  film: Film;
  /** Null while loading. */
  messages: Message[] | null;
  /** The display name of each node and client. */
  names: Map<string, string>;
  cuts: Cut[];
  speed: number;
  /** Whether to autoplay. */
  begins: boolean;
}

export function Messages({ place, film, messages, names, cuts, speed, begins }: Props) {
  const [at, setAt] = useState(film.length);
  const [plays, setPlays] = useState(false);
  const ground = useGround(place, film);
  useLayoutEffect(() => {
    const moves = begins && !isCalm.matches;
    setAt(moves ? 0 : film.length);
    setPlays(moves);
  }, [film, begins]);
  useEffect(() => {
    if (!plays) return;
    let before = performance.now();
    let frame = requestAnimationFrame(function show(now) {
      const passed = (now - before) * speed;
      before = now;
      setAt((at) => Math.min(film.length, at + passed));
      frame = requestAnimationFrame(show);
    });
    return () => cancelAnimationFrame(frame);
  }, [plays, film, speed]);
  useEffect(() => {
    if (at >= film.length) setPlays(false);
  }, [at, film]);
  return (
    <>
      <Wires ground={ground} film={film} at={at} cuts={cuts} />
      <div class="film">
        {film.length > 0 && (
          <>
            <button
              type="button"
              onClick={() => {
                if (at >= film.length) setAt(0);
                setPlays(!plays);
              }}
            >
              {plays ? "Pause" : "Replay"}
            </button>
            <input
              type="range"
              aria-label="Time within the step"
              aria-valuetext={time(clusterTime(film, at))}
              min="0"
              max={film.length}
              step={film.length / 100}
              value={at}
              onInput={(event) => {
                setPlays(false);
                setAt(Number(event.currentTarget.value));
              }}
            />
            <output>{time(clusterTime(film, at))}</output>
          </>
        )}
        <List messages={messages} names={names} />
      </div>
    </>
  );
}

function List({ messages, names }: Pick<Props, "messages" | "names">) {
  const [isOpen, setOpen] = useState(isCalm.matches);
  const all = useMemo(() => (isOpen ? talks(messages ?? []) : []), [isOpen, messages]);
  if (!messages) return null;
  if (!messages.length) return <small>No messages.</small>;
  return (
    <details open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{messages.length === 1 ? "1 message" : `${messages.length} messages`}</summary>
      <ol class="talks">
        {all.map((talk) => (
          <li key={`${talk.from} ${talk.to} ${talk.api} ${talk.says} ${talk.fate}`} class={talk.fate}>
            <small>{time(talk.first_ms)}</small> {inWords(talk, names)}
          </li>
        ))}
      </ol>
    </details>
  );
}

const SAYS = { request: "request", answer: "response", failure: "broken connection" };

function inWords({ from, to, api, says, fate, count }: Talk, names: Props["names"]): string {
  const name = (place: string) => names.get(place) ?? place;
  const times = count > 1 ? `, ${count} times` : "";
  return `${name(from)} → ${name(to)}: ${api} ${SAYS[says]}${times}${fate === "arrives" ? "" : `, ${fate}`}`;
}
