/** The legend of the stage, which lists only the symbols that are on it. */

import type { RefObject } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import type { Terms } from "../model/playback";
import { type LegendEntry, sample } from "../view/legend";

interface StageSymbol {
  /** Matches the symbol on the stage. */
  selector: string;
  /** The term that the meaning depends on. */
  term: string;
  entry: LegendEntry;
}

function symbols(): StageSymbol[] {
  const symbol = (selector: string, term: string, ...entry: LegendEntry) => ({ selector, term, entry });
  return [
    symbol("[data-record]", "offset", sample("record epoch-0", "a"), "a record, under its offset"),
    symbol(".record.new", "offset", sample("record epoch-0 new", "a"), "new"),
    symbol(".stale [data-record]", "follower", sample("record pale", "a"), "on a broker that is not serving"),
    symbol(".mark.leo", "log end offset", sample("mark leo"), "log end offset"),
    symbol(".mark.hw", "high watermark", sample("mark hw"), "high watermark"),
    symbol(".record.open", "high watermark", sample("record epoch-0 open", "a"), "not known to be committed"),
    symbol(".record.cut", "truncates", sample("record epoch-0 cut", "a"), "truncated"),
    symbol(".record.removed", "offset", sample("record removed", "×"), "removed"),
    symbol(".record.folded", "offset", sample("record folded", "…"), "further records"),
    symbol(".stage-segment.active", "offset", sample("stage-segment active"), "active segment"),
    symbol(".record small", "leader epoch", sample("record epoch-1", "e1"), "leader epoch"),
    symbol(".mark.lso", "last stable offset", sample("mark lso"), "last stable offset"),
  ];
}

/** Returns the entries for the symbols that are drawn in an element. */
export function useLegend(brokers: RefObject<HTMLElement | null>, terms: Terms): LegendEntry[] {
  const [shown, setShown] = useState("");
  const all = symbols();
  useLayoutEffect(() => {
    const drawn = all.filter(({ selector }) => brokers.current?.querySelector(selector));
    setShown(drawn.map(({ selector }) => selector).join());
  });
  const selectors = shown.split(",");
  return all.filter(({ selector, term }) => selectors.includes(selector) && terms.has(term)).map(({ entry }) => entry);
}
