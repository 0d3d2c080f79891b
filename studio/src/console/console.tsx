/** The console: the web UI of a running cluster, with one tab per task. */

import { useEffect, useMemo, useRef } from "preact/hooks";
import type { Keyword } from "../engine/engine";
import { Badge, Callout, PageHeader, TabPanel, Tabs } from "../ui";
import { NOT_RESPONDING, type Overview } from "./api";
import { BrokersTab } from "./brokers";
import { FindingsBadge, FindingsTab } from "./findings";
import { GroupDetails } from "./group";
import { GroupsTab } from "./groups";
import { hasOfflineCoordinator, health, lacksMetadata } from "./health";
import { LiveCluster } from "./live_cluster";
import { useFindings } from "./live_findings";
import { MessagesTab } from "./messages";
import { OverviewTab } from "./overview";
import { NoMetadata } from "./parts";
import { usePoll } from "./poll";
import { navigate, type Params, useRoute } from "./route";
import { SchemasTab } from "./schemas";
import { useThroughput } from "./throughput";
import { TimelineTab } from "./timeline";
import { TopicDetails } from "./topic";
import { TopicsTab } from "./topics";

const TABS = [
  { id: "overview", label: "Overview" },
  { id: "topics", label: "Topics" },
  { id: "messages", label: "Messages" },
  { id: "groups", label: "Groups" },
  { id: "schemas", label: "Schemas" },
  { id: "brokers", label: "Brokers" },
  { id: "findings", label: "Findings" },
  { id: "timeline", label: "Timeline" },
] as const;

export function Console({ keywords }: { keywords: Keyword[] }) {
  const { tab: name, params } = useRoute();
  const { id: tab, label } = TABS.find(({ id }) => id === name) ?? TABS[0];
  const { data: overview, error } = usePoll<Overview>("/v1/overview", tab === "overview" ? 1000 : 2000);
  const throughput = useThroughput(overview);
  const findings = useFindings(overview?.keeps_recording ? overview.instance : undefined);
  const live = useMemo(() => new LiveCluster(), []);
  useEffect(() => {
    live.follow({ topic: "", skip: 0 });
    const save = () => live.save();
    window.addEventListener("pagehide", save);
    return () => {
      window.removeEventListener("pagehide", save);
      live.stop();
    };
  }, [live]);
  useEffect(() => {
    document.title = `${label} · klamm console`;
  }, [label]);
  // The Messages tab keeps its topic and filters while another tab is open.
  const lastSearch = useRef<Params>({});
  if (tab === "messages") lastSearch.current = params;

  const lacksTopics = Boolean(overview && lacksMetadata(overview));
  const hasRunningBroker = Boolean(
    overview?.cluster.nodes.some(({ role, state }) => role === "broker" && state !== "down"),
  );
  const lacksGroups = Boolean(overview && (hasOfflineCoordinator(overview) || !hasRunningBroker));
  const counts: Partial<Record<string, number>> = {
    topics: lacksTopics ? undefined : overview?.topics,
    groups: lacksGroups ? undefined : overview?.groups,
    findings: findings.error ? undefined : findings.latest?.findings.length,
  };
  const status = overview && !error ? health(overview) : null;
  return (
    <>
      <PageHeader view="console">
        {status && <Badge tone={status.tone}>{status.label}</Badge>}
        {error && <Badge tone="bad">Disconnected</Badge>}
        <FindingsBadge findings={findings.latest?.findings ?? []} />
        <span class="quiet mono truncate console-address">{overview?.cluster.bootstrap_servers}</span>
        <a class="button" href="?course">
          Course
        </a>
      </PageHeader>
      <main class="page stack console">
        <Tabs
          label="Console"
          tabs={TABS.map((tab) => ({ ...tab, count: counts[tab.id] }))}
          selected={tab}
          onSelect={(id) => navigate(id, id === "messages" ? lastSearch.current : {})}
        />
        {error && (
          <Callout tone="bad" role="status">
            {error} {error === NOT_RESPONDING && "Reconnecting…"}
          </Callout>
        )}
        <TabPanel label="Console" selected={tab} class="stack">
          {tab === "overview" && overview && <OverviewTab overview={overview} throughput={throughput} />}
          {(tab === "topics" || tab === "messages") && lacksTopics && (
            <NoMetadata hasRunningBroker={hasRunningBroker} />
          )}
          {tab === "topics" &&
            !lacksTopics &&
            (params.topic ? <TopicDetails key={params.topic} name={params.topic} /> : <TopicsTab />)}
          {tab === "messages" && !lacksTopics && <MessagesTab params={params} />}
          {tab === "groups" &&
            (params.group ? (
              <GroupDetails key={params.group} id={params.group} />
            ) : (
              <GroupsTab isIncomplete={lacksGroups} />
            ))}
          {tab === "schemas" && overview && <SchemasTab overview={overview} params={params} />}
          {tab === "brokers" && <BrokersTab live={live} overview={overview} keywords={keywords} />}
          {tab === "findings" && overview && <FindingsTab live={findings} isRecorded={overview.keeps_recording} />}
          {tab === "timeline" && <TimelineTab live={live} overview={overview} />}
        </TabPanel>
      </main>
    </>
  );
}
