/** Measures the node diagram, and positions labels in the gaps. */

import type { RefObject } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";

/** The position of a box: its horizontal center, top and bottom, in pixels. */
interface Box {
  x: number;
  top: number;
  bottom: number;
}

/** The top and bottom of an empty horizontal band. */
type Lane = [number, number];

export interface Layout {
  boxes: Map<string, Box>;
  lanes: Lane[];
  width: number;
  /** The line height in pixels. */
  line: number;
}

export interface Point {
  x: number;
  y: number;
}

/** Measures the elements that have a `data-place` attribute, and the gaps between them. */
export function useLayout(place: RefObject<HTMLElement | null>, shown: unknown): Layout {
  const [layout, setLayout] = useState<Layout>({ boxes: new Map(), lanes: [], width: 0, line: 0 });
  useLayoutEffect(() => {
    const all = place.current;
    if (!all) return;
    const measure = () => {
      const origin = all.getBoundingClientRect();
      const found = [...all.querySelectorAll<HTMLElement>("[data-place], .playback")].map((element): [string, Box] => {
        const { left, width, top, bottom } = element.getBoundingClientRect();
        const box = { x: left + width / 2 - origin.left, top: top - origin.top, bottom: bottom - origin.top };
        return [element.dataset.place ?? "", box];
      });
      const line = Number.parseFloat(getComputedStyle(document.documentElement).fontSize);
      const boxes = new Map(found);
      setLayout({ boxes, lanes: lanes([...boxes.values()], line), width: origin.width, line });
    };
    measure();
    const observer = new ResizeObserver(measure);
    observer.observe(all);
    return () => observer.disconnect();
  }, [place, shown]);
  return layout;
}

/** Returns the gaps between rows of boxes that fit a line of text. */
function lanes(boxes: Box[], line: number): Lane[] {
  const found: Lane[] = [];
  let end = 0;
  for (const { top, bottom } of boxes.toSorted((one, other) => one.top - other.top)) {
    if (top - end >= line) found.push([end, top]);
    end = Math.max(end, bottom);
  }
  return found;
}

/** A symbol's position and label. */
export interface Mark {
  at: Point;
  text: string;
}

/** The distance between a symbol and its label, in pixels. */
const GAP = 10;

/**
 * Returns each label's offset from its symbol: on the side with more space, and never over a box.
 * Identical labels that would overlap are drawn once.
 */
export function placeLabels<M extends Mark>({ lanes, width, line }: Layout, marks: M[]): Map<M, Point> {
  const found = new Map<M, Point>();
  const taken: { from: number; to: number; y: number; text: string }[] = [];
  const inner = ({ at }: M) => Math.abs(at.x - width / 2);
  for (const mark of marks.toSorted((one, other) => inner(one) - inner(other))) {
    const { at, text } = mark;
    const far = ([top, bottom]: Lane) => Math.max(top - at.y, at.y - bottom);
    const [lane] = lanes.toSorted((one, other) => far(one) - far(other));
    if (!text || !lane) continue;
    const [highest, lowest] = [lane[0] + 0.8 * line, lane[1] - 0.25 * line];
    const preferredY = Math.max(highest, Math.min(lowest, at.y + 0.3 * line));
    const long = text.length * 0.47 * line;
    const from = at.x > width / 2 ? at.x - GAP - long : at.x + GAP;
    const overlapping = (y: number) =>
      taken.filter((other) => Math.abs(other.y - y) < 0.9 * line && from < other.to && other.from < from + long);
    if (overlapping(preferredY).some((other) => other.text === text)) continue;
    const lines = [preferredY, preferredY - 0.9 * line, preferredY + 0.9 * line].filter(
      (y) => y >= highest && y <= lowest,
    );
    const y = lines.find((y) => !overlapping(y).length);
    if (y === undefined) continue;
    taken.push({ from, to: from + long, y, text });
    found.set(mark, { x: at.x > width / 2 ? -GAP : GAP, y: y - at.y });
  }
  return found;
}
