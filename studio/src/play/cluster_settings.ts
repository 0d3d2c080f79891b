/** The settings of free play's cluster, and the scenario that starts a cluster with them. */

import type { Partition, State } from "../model/report";
import { producerSettings } from "./steps";

/** The id of the scenario that free play generates. */
export const PLAY_ID = "PLAY";

export interface ClusterSettings {
  brokers: number;
  partitions: number;
  replicationFactor: number;
  minInsyncReplicas: number;
  uncleanElection: boolean;
}

export const DEFAULT_SETTINGS: ClusterSettings = {
  brokers: 3,
  partitions: 1,
  replicationFactor: 3,
  minInsyncReplicas: 2,
  uncleanElection: false,
};

export const topicOf = (partition: string): string => partition.replace(/-\d+$/, "");

/** Returns all partitions of the topic that `partition` belongs to. */
export function topicPartitions(state: State, partition: string): Partition[] {
  return state.partitions.filter(({ name }) => topicOf(name) === topicOf(partition));
}

/** Returns the settings of a partition's topic, or null if the state does not report them. */
export function settingsOf(state: State, partition: Partition): ClusterSettings | null {
  const { min_insync_replicas = null, unclean_election = null } = partition;
  if (min_insync_replicas === null || unclean_election === null) return null;
  return {
    brokers: state.brokers.length,
    partitions: topicPartitions(state, partition.name).length,
    replicationFactor: partition.replicas.length,
    minInsyncReplicas: min_insync_replicas,
    uncleanElection: unclean_election,
  };
}

/** Returns the scenario for a new cluster. It has records, so that there is something to lose. */
export function clusterScenario(settings: ClusterSettings): string {
  const isPartitioned = settings.partitions > 1;
  return `scenario "${PLAY_ID}" title="Your own cluster"

cluster brokers=${settings.brokers}
${topicDeclaration(settings)}
producer shop ${producerSettings("all")}
consumer billing
produce shop a b${isPartitioned ? " to=orders-0" : ""}
advance 1s
consume billing${isPartitioned ? " orders-0" : ""}
`;
}

/** Declares the topic. The brokers take turns as the preferred leader, starting with broker 1. */
function topicDeclaration(settings: ClusterSettings): string {
  const { brokers, partitions, replicationFactor, minInsyncReplicas, uncleanElection } = settings;
  const replicas = (index: number) =>
    `replicas="${Array.from({ length: replicationFactor }, (_, rank) => ((index + rank) % brokers) + 1).join(",")}"`;
  let config = `min.insync.replicas=${minInsyncReplicas}`;
  if (uncleanElection) config += " unclean.leader.election.enable=#true";
  if (partitions === 1) return `topic orders ${replicas(0)} ${config}`;
  const assignments = Array.from({ length: partitions }, (_, index) => `    partition ${index} ${replicas(index)}`);
  return [`topic orders ${config} {`, ...assignments, "}"].join("\n");
}

export function needsNewCluster(current: ClusterSettings, wanted: ClusterSettings): boolean {
  return (
    current.brokers !== wanted.brokers ||
    current.partitions !== wanted.partitions ||
    current.replicationFactor !== wanted.replicationFactor
  );
}

/** Returns the step that changes the configuration of an existing topic, or null if nothing differs. */
export function alterStep(topic: string, current: ClusterSettings, wanted: ClusterSettings): string | null {
  const changed: string[] = [];
  if (current.minInsyncReplicas !== wanted.minInsyncReplicas) {
    changed.push(`min.insync.replicas=${wanted.minInsyncReplicas}`);
  }
  if (current.uncleanElection !== wanted.uncleanElection) {
    changed.push(`unclean.leader.election.enable=#${wanted.uncleanElection}`);
  }
  return changed.length ? `alter-config ${topic} ${changed.join(" ")}` : null;
}
