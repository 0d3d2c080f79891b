/** The message that is being played: its label on the stage, its arrow, and the bar that steps through all of them. */

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { PlayedMessage } from "../engine/playback";
import { effects, messageLine, messageText, parties } from "../model/message_text";
import type { Shot, Terms } from "../model/playback";
import type { State } from "../model/report";
import { Icon } from "../ui";
import type { Fetch } from "./followers";
import type { Arrow } from "./stage_fetch";

/** A node's id, or a client's name. */
type Party = number | string;

/** Returns the party that shows a message's label. A leader has no room for one. */
function host({ from, to, client, kind }: PlayedMessage, { controllers }: State): Party {
  if (from === null || to === null) return client ?? "";
  const controller = controllers.find(({ id }) => id === from || id === to);
  return controller?.id ?? (kind === "request" ? from : to);
}

export function receives(shot: Shot | undefined, party: Party): boolean {
  const message = shot?.message;
  return message?.delivery === "arrives" && (message.to ?? message.client) === party;
}

/** Returns the label of the message that is being played, if this party shows it. */
export function messageAt(shot: Shot | undefined, party: Party, terms: Terms): ComponentChildren {
  if (!shot?.message || host(shot.message, shot.state) !== party) return null;
  const { message, state } = shot;
  const { sender, receiver } = parties(message, state);
  const isOutgoing = (message.from ?? message.client) === party;
  return (
    <span class={message.delivery === "arrives" ? "stage-message" : "stage-message stopped"}>
      {isOutgoing ? `To ${receiver}` : `From ${sender}`}: <b>{messageText(message, state, terms)}</b>
    </span>
  );
}

/** Returns the fetches that are drawn. Between two messages, a fetch is only known if it waits or is stalled. */
export function shownFetches(all: Fetch[], shot: Shot | undefined): Fetch[] {
  if (!shot) return all;
  const waits = (fetch: Fetch) =>
    shot.waiting.some(({ follower, leader }) => follower === fetch.follower && leader === fetch.leader);
  return all.filter((fetch) => fetch.problem !== null || waits(fetch));
}

export function arrows(fetches: Fetch[], shot: Shot | undefined, position: number): Arrow[] {
  const found = fetches.map(({ follower, leader, offset, problem }): Arrow => {
    const kind = problem ? "stalled" : shot ? "waiting" : "fetch";
    return { from: follower, to: leader, kind, version: `${offset} ${problem}` };
  });
  const { from = null, to = null, delivery } = shot?.message ?? {};
  const isBroker = (node: number) => shot?.state.brokers.some(({ id }) => id === node);
  if (from === null || to === null || from === to || !isBroker(from) || !isBroker(to)) return found;
  const isSameLink = (arrow: Arrow) => [from, to].includes(arrow.from) && [from, to].includes(arrow.to);
  const played: Arrow = { from, to, kind: delivery === "arrives" ? "message" : "stalled", version: `${position}` };
  return [...found.filter((arrow) => !isSameLink(arrow)), played];
}

interface Props {
  shots: Shot[];
  position: number;
  /** Whether the steps have further messages, which are not played. */
  isTruncated: boolean;
  terms: Terms;
  /** Null if a scene selects the message. */
  navigation: { go: (position: number) => void; close: () => void } | null;
}

export function MessageBar({ shots, position, isTruncated, terms, navigation }: Props) {
  const [shot, previous] = [shots[position], shots[position - 1]];
  const last = shots.length - 1;
  const next = useRef<HTMLButtonElement>(null);
  useLayoutEffect(() => {
    // A link can open the messages in an embedded page, which must not take the focus.
    if (document.hasFocus()) next.current?.focus({ preventScroll: true });
  }, []);
  const go = (to: number) => navigation?.go(Math.max(0, Math.min(last, to)));
  const onKeyDown = (event: KeyboardEvent) => {
    const target = { ArrowLeft: position - 1, ArrowRight: position + 1, Home: 0, End: last }[event.key];
    if (target === undefined && event.key !== "Escape") return;
    // These keys otherwise select a step.
    event.stopPropagation();
    event.preventDefault();
    if (target === undefined) navigation?.close();
    else go(target);
  };
  const sentences = shot && previous ? effects(shot, previous.state, terms) : [];
  if (isTruncated && position === last) sentences.push("The later messages are not shown.");
  let title = shot?.message ? messageLine(shot.message, shot.state, terms) : "Local event";
  if (position === 0) title = last > 0 ? "Before the first message" : "This step has no messages";
  if (position === 0 && navigation) {
    sentences.push(`Idle fetches${shot?.subject?.name === "heartbeats" ? "" : " and heartbeats"} are left out.`);
  }
  return (
    <section class="stage-playback" aria-label="Messages" onKeyDown={navigation ? onKeyDown : undefined}>
      <p aria-live="polite">
        <b>{title}</b> <span>{sentences.join(" ")}</span>
      </p>
      {navigation && (
        <p class="row">
          {/* A disabled button would lose the focus. */}
          <button
            type="button"
            class="small"
            aria-label="Previous message"
            aria-disabled={position === 0}
            onClick={() => go(position - 1)}
          >
            <Icon name="back" />
          </button>
          <small>{`${position} of ${Math.max(0, last)}`}</small>
          <button
            type="button"
            class="small"
            aria-label="Next message"
            aria-disabled={position >= last}
            onClick={() => go(position + 1)}
            ref={next}
          >
            <Icon name="next" />
          </button>
          <button type="button" class="small ghost" aria-label="Close the messages" onClick={navigation.close}>
            <Icon name="cross" />
          </button>
        </p>
      )}
    </section>
  );
}
