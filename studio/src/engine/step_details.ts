/** The details of a step that are not in its timeline entry: messages, metrics and groups. */

/**
 * A request or response in flight. For a client, `from` or `to` is null and `client` has its id.
 */
export interface Message {
  from: number | null;
  to: number | null;
  client: string | null;
  /** The Kafka API name, such as `Fetch`. */
  api: string;
  /** `failure` means that the connection was found to be broken. */
  kind: "request" | "response" | "failure";
  sent_ms: number;
  arrives_ms: number | null;
  /** A held message is sent again when its fault is healed. */
  delivery: "arrives" | "held" | "lost";
}

/** A metric under its Kafka name, with its cluster-wide value. */
export interface Metric {
  name: string;
  type: string;
  doc: string;
  /** Whether it is a counter, which only increases while a node runs. */
  counts: boolean;
  value: number;
  series: { node: number | null; tags: Record<string, string>; value: number }[];
}

/** A group as seen by its coordinator. */
export interface Group {
  id: string;
  kind: string;
  state: string;
  generation: number;
  coordinator: number;
  members: { id: string; client_id: string; assigned: { topic: string; partition: number }[] }[];
  offsets: { topic: string; partition: number; offset: number }[];
  /** The lag in each partition, as `klamm lag` reports it. The control API's groups lack it. */
  lags?: { topic: string; partition: number; remaining: number | null }[];
}

export interface StepDetails {
  /** The messages sent during the step. */
  messages: Message[];
  /** The values after the step. */
  metrics: Metric[];
  groups: Group[];
}

/** A request to explain the state of a partition or group, in the control API's format. */
export type ExplainQuery =
  | {
      partition: string;
      about: "leader" | "isr" | "high-watermark" | "produce";
      /** Leaves out the experiment. Only the engine accepts it. */
      observe_only?: true;
    }
  | { group: string };

/** A cause or a prediction. The engine has further kinds, which the web UI ignores. */
export type Fact =
  { kind: "lagging"; replica: number; for_ms: number } | { kind: "leaves-isr"; replica: number; in_ms: number };

/** The sentences of an explanation, conclusion first. */
export type Explanation = { text: string; fact?: Fact }[];

/** The placeholder for a step without details. */
export const NO_DETAILS: StepDetails = { messages: [], metrics: [], groups: [] };
