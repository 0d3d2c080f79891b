/** Requests to the control API that served the web UI, and the types of its responses. */

import { RejectedError } from "../engine/error";
import type { Diagnostic } from "../model/report";
import type { RecordData } from "../record/payload";

export const NOT_RESPONDING = "The cluster is not responding.";

export interface Page<T> {
  total: number;
  items: T[];
}

export interface ClusterNode {
  id: number;
  role: "broker" | "controller";
  address: string | null;
  rack: string | null;
  state: "down" | "paused" | "waiting" | "not-ready" | "up";
  fenced: boolean | null;
}

export interface Traffic {
  messages_in: number;
  bytes_in: number;
  bytes_out: number;
}

export interface Overview {
  cluster: {
    bootstrap_servers: string;
    cluster_id: string;
    kafka_version: string;
    klamm_version: string;
    active_controller: number | null;
    schema_registry?: string | null;
    nodes: ClusterNode[];
  };
  /** Changes when klamm restarts or the cluster is reset. */
  instance: string;
  keeps_recording: boolean;
  security_protocol: string;
  sasl_mechanism: string | null;
  users: string[];
  topics: number;
  partitions: number;
  /** Unlike `partitions`, these two counts include the internal topics. */
  under_replicated_partitions: number;
  offline_partitions: number;
  internal_topics: TopicSummary[];
  /** The number of partitions that each broker leads. */
  leaders: Record<number, number>;
  groups: number;
  traffic: (Traffic & { broker: number })[];
}

export interface TopicSummary {
  name: string;
  internal: boolean;
  partitions: number;
  replication_factor: number;
  under_replicated_partitions: number;
  offline_partitions: number;
  records: number | null;
}

/** The lag of a group or partition as `klamm lag` reports it, and its bounds. Only a group has a lower bound. */
export interface Lag {
  remaining: number | null;
  known_remaining?: number;
  max_remaining: number | null;
}

export interface FoundRecord extends RecordData {
  partition: number;
  offset: number;
  timestamp: number;
  timestamp_type: string;
  transaction: "open" | "committed" | "aborted" | null;
  producer_id: number | null;
  leader_epoch: number;
  compression: string | null;
  value_size: number | null;
  truncated: boolean;
}

type Query = Record<string, string | number | boolean | undefined>;

/** Returns a query string with its `?`, without the parameters that are empty. */
export function query(parameters: Query): string {
  const given = Object.entries(parameters).filter(([, value]) => value !== undefined && value !== "");
  return given.length ? `?${new URLSearchParams(given.map(([name, value]) => [name, String(value)]))}` : "";
}

export const topicPath = (topic: string): string => `/v1/topics/${encodeURIComponent(topic)}`;
export const groupPath = (group: string): string => `/v1/groups/${encodeURIComponent(group)}`;

/** Sends a request. Throws a `RejectedError` with the server's message if it is not successful. */
export async function send(method: string, path: string, body?: object, signal?: AbortSignal): Promise<Response> {
  const content = body && { body: JSON.stringify(body), headers: { "Content-Type": "application/json" } };
  const response = await fetch(path, { method, signal, ...content }).catch(() => {
    throw new Error(NOT_RESPONDING);
  });
  if (response.ok) return response;
  const { message, errors }: { message: string; errors?: Diagnostic[] } = await response.json();
  throw errors ? new RejectedError("Invalid input:", errors) : new RejectedError(message);
}

/** Like `send`, and returns the JSON response. */
export async function request<T>(method: string, path: string, body?: object, signal?: AbortSignal): Promise<T> {
  return (await send(method, path, body, signal)).json();
}
