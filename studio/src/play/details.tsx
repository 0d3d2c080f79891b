/** The tabs next to the stage: the steps, the selected step's events, explanations, and another branch. */

import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { StepDetails } from "../engine/step_details";
import type { Studio } from "../model/branches";
import { changes } from "../model/changes";
import { compareBranches } from "../model/compare";
import { withLastKnownLogs } from "../model/last_known";
import { losses } from "../model/losses";
import type { Run } from "../model/report";
import type { Store } from "../studio";
import { Callout, type Tab, TabPanel, Tabs } from "../ui";
import { Comparison } from "../view/compare";
import { Events, Failures } from "../view/events";
import { Groups } from "../view/groups";
import { useLoaded } from "../view/loaded";
import { Losses } from "../view/losses";
import { RecordTable } from "../view/records";
import { Sends, unsuccessfulSends } from "../view/sends";
import { Steps } from "../view/steps";
import { about, Reasons } from "../view/why";

interface Props {
  store: Store;
  studio: Studio;
  run: Run;
  /** The partition on the stage. */
  partition: string | null;
  describe: ((text: string) => string | null) | undefined;
  loadDetails: () => Promise<StepDetails>;
  /** The content of the Chart tab, if there is one. */
  chart: ComponentChildren;
  onGo: (to: number) => void;
}

export function Details({ store, studio, run, partition: name, describe, loadDetails, chart, onGo }: Props) {
  const [chosen, setChosen] = useState("steps");
  const [compared, setCompared] = useState<number | null>(null);
  const { at } = studio;
  const [entry, state] = [run.steps[at], withLastKnownLogs(run, at)];
  const hasCluster = Boolean(state?.brokers.length);
  const other = compareBranches(studio, compared);
  const lost = losses(run, at);
  const { canAct } = studio.source;
  const sends = unsuccessfulSends(run, at);
  // Without an engine, the report has the only explanations.
  const blocked = canAct ? [] : (entry?.blocked ?? []);
  const hasExplanations = (hasCluster && canAct) || lost.length + sends.length + blocked.length > 0;
  const tabs: Tab[] = [
    { id: "steps", label: "Steps" },
    ...(chart ? [{ id: "chart", label: "Chart" }] : []),
    ...(hasCluster ? [{ id: "events", label: "Events" }] : []),
    ...(hasExplanations ? [{ id: "explain", label: "Explain" }] : []),
    ...(name ? [{ id: "records", label: "Records" }] : []),
    ...(studio.branches.length > 1 ? [{ id: "compare", label: "Compare" }] : []),
  ];
  const selected = tabs.some(({ id }) => id === chosen) ? chosen : "steps";
  const details = useLoaded(entry, selected === "explain" ? loadDetails : null).value;
  if (!entry || !state) return null;
  const partition = state.partitions.find((one) => one.name === name);
  return (
    <>
      <Tabs label="Details" tabs={tabs} selected={selected} onSelect={setChosen} />
      <TabPanel label="Details" selected={selected} class="play-panel">
        {selected === "steps" ? (
          <>
            <Failures entry={entry} />
            <Steps run={run} at={at} isTitled={false} describe={describe} onGo={onGo} />
          </>
        ) : (
          // biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users must be able to scroll the panel
          <div key={selected} class="play-details" tabIndex={0}>
            {selected === "chart" && chart}
            {selected === "events" && (
              <Events run={run} entry={entry} changed={changes(run.steps[at - 1]?.state, entry.state)} />
            )}
            {selected === "explain" && (
              <>
                <Losses run={run} losses={lost} />
                <Sends sends={sends} />
                {blocked.map((explanation) => (
                  <Callout key={explanation} tone="warn" title="Blocked">
                    <p>{explanation}</p>
                  </Callout>
                ))}
                {name && canAct && (
                  <div class="why">
                    <h3>{name}</h3>
                    <Reasons
                      key={name}
                      queries={{ ...about(name), Writes: { partition: name, about: "produce" } }}
                      state={entry}
                      explain={store.why}
                    />
                  </div>
                )}
                {details && <Groups details={details} why={store.why} />}
              </>
            )}
            {selected === "records" && partition && <RecordTable partition={partition} />}
            {selected === "compare" &&
              (other ? (
                <Comparison studio={studio} state={state} other={other} onChoose={setCompared} />
              ) : (
                <p class="quiet">The branches have not diverged yet at this step.</p>
              ))}
          </div>
        )}
      </TabPanel>
    </>
  );
}
