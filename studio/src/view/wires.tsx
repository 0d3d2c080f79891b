/** The SVG overlay of messages between nodes. It is hidden from screen readers. */

import { INTERNAL_CLIENT, SHARED_BOX } from "../model/clients";
import { endpointKey, type MessageAnimation, type Transit } from "../model/messages";
import type { Cut } from "../model/report";
import { type Layout, type Mark, type Point, placeLabels } from "./layout";

/** The key of klamm's internal client. */
const INTERNAL_KEY = endpointKey(null, INTERNAL_CLIENT);

/** A quadratic curve: start, control point and end. */
type Wire = [Point, Point, Point];

function wire({ boxes, lanes, width }: Layout, from: string, to: string): Wire | null {
  // A client without a box is klamm's internal client, which is drawn at the end of the client row.
  const aside = { x: width - 12, top: 0, bottom: lanes[0]?.[0] ?? 0 };
  const others = from === INTERNAL_KEY || to === INTERNAL_KEY ? aside : (boxes.get(SHARED_BOX) ?? aside);
  const box = (name: string) => boxes.get(name) ?? (name.startsWith("client") ? others : undefined);
  const [one, other] = [box(from), box(to)];
  if (!one || !other) return null;
  if (Math.abs(one.bottom - other.bottom) < 8 || Math.abs(one.top - other.top) < 8) {
    const y = Math.max(one.bottom, other.bottom);
    const deep = 34 + Math.abs(one.x - other.x) / 16;
    return [
      { x: one.x, y: one.bottom },
      { x: (one.x + other.x) / 2, y: y + deep },
      { x: other.x, y: other.bottom },
    ];
  }
  const isDown = one.top < other.top;
  const [start, end] = isDown ? [one.bottom, other.top] : [one.top, other.bottom];
  return [
    { x: one.x, y: start },
    { x: (one.x + other.x) / 2, y: (start + end) / 2 },
    { x: other.x, y: end },
  ];
}

function along([from, bend, to]: Wire, part: number): Point {
  const mix = (a: number, b: number, c: number) => a * (1 - part) ** 2 + 2 * b * part * (1 - part) + c * part ** 2;
  return { x: mix(from.x, bend.x, to.x), y: mix(from.y, bend.y, to.y) };
}

const path = ([from, bend, to]: Wire) => `M${from.x} ${from.y} Q${bend.x} ${bend.y} ${to.x} ${to.y}`;

/** The fraction of its path that a held or lost message travels. */
const STOP = 0.28;

interface Props {
  layout: Layout;
  animation: MessageAnimation;
  /** The animation time. */
  at: number;
  cuts: Cut[];
}

/** A labeled symbol on a path. */
interface Sign extends Mark {
  key: string;
  kind: string;
  curve: Wire;
  shape: keyof typeof SIGNS;
}

export function Wires({ layout, animation, at, cuts }: Props) {
  // Held and lost messages stay where they stopped.
  const seen = animation.transits.filter(
    ({ leaves, arrives, delivery }) => leaves <= at && (at < arrives || delivery !== "arrives"),
  );
  const signs = [
    ...cuts.flatMap((cut) => cutSign(layout, cut)),
    ...stacked(seen).flatMap((transit) => message(layout, transit, at)),
  ];
  const labelOffsets = placeLabels(layout, signs);
  return (
    <svg class="wires" aria-hidden="true">
      {signs.map((sign) => {
        const offset = labelOffsets.get(sign);
        return (
          <g key={sign.key} class={sign.kind}>
            <path d={path(sign.curve)} />
            <g transform={`translate(${sign.at.x} ${sign.at.y})`}>
              <path class="sign" d={SIGNS[sign.shape]} />
              {offset && (
                <text class={offset.x < 0 ? "left" : ""} x={offset.x} y={offset.y}>
                  {sign.text}
                </text>
              )}
            </g>
          </g>
        );
      })}
    </svg>
  );
}

function cutSign(layout: Layout, { from, to, one_way }: Cut): Sign[] {
  const curve = wire(layout, `node ${from}`, `node ${to}`);
  if (!curve) return [];
  const at = along(curve, 0.5);
  const text = one_way ? (at.x < curve[2].x ? "→" : "←") : "";
  return [{ key: `${from} ${to}`, kind: "cut-link", curve, at, shape: "cut", text }];
}

function message(layout: Layout, transit: Transit, now: number): Sign[] {
  const { from, to, api, kind, delivery, count, leaves, arrives } = transit;
  const curve = wire(layout, from, to);
  if (!curve) return [];
  const part = Math.min(1, (now - leaves) / (arrives - leaves || 1));
  const at = along(curve, delivery === "arrives" ? part : part * STOP);
  const stopped = delivery !== "arrives" && part === 1 ? delivery : null;
  const text = [api, count > 1 && `×${count}`, stopped].filter(Boolean).join(" ");
  const shape = stopped ?? kind;
  return [{ key: `${from} ${to} ${api} ${kind} ${leaves}`, kind: `message ${shape}`, curve, at, shape, text }];
}

/** Merges held or lost messages that stopped at the same position. */
function stacked(transits: Transit[]): Transit[] {
  const found = new Map<string, Transit>();
  const inTransit = transits.filter(({ delivery }) => delivery === "arrives");
  for (const transit of transits) {
    if (transit.delivery === "arrives") continue;
    const key = `${transit.from} ${transit.to} ${transit.delivery}`;
    const other = found.get(key);
    const api = other && !other.api.split(", ").includes(transit.api) ? `${other.api}, ${transit.api}` : transit.api;
    found.set(key, other ? { ...other, api, count: other.count + transit.count } : transit);
  }
  return [...inTransit, ...found.values()];
}

/** The symbol shapes, centered on the origin. No symbol is distinguished by color alone. */
const SIGNS = {
  request: "M-5 0a5 5 0 1 0 10 0a5 5 0 1 0 -10 0",
  response: "M-4 0a4 4 0 1 0 8 0a4 4 0 1 0 -8 0",
  failure: "M0 -6L6 0L0 6L-6 0Z",
  held: "M-3 -6V6M3 -6V6",
  lost: "M-5 -5L5 5M5 -5L-5 5",
  cut: "M-6 6L0 -6M0 6L6 -6",
};
