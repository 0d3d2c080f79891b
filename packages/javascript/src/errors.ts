// Error classes.

/**
 * This package's directory. Its frames are removed from stack traces, so that errors point at the
 * test.
 */
const HERE = __dirname;

function withoutOwnLines(stack: string | undefined): string {
  return (stack ?? "")
    .split("\n")
    .filter((line) => !line.includes(HERE))
    .join("\n");
}

/**
 * Defines a non-enumerable property, because test runners print an error's enumerable properties.
 */
function set<T extends Error>(error: T, name: keyof T, value: unknown): void {
  Object.defineProperty(error, name, { value });
}

/** The base class of this package's operational errors. */
export class KlammError extends Error {
  override name = this.constructor.name;

  constructor(message: string, options?: ErrorOptions) {
    super(message, options);
    this.stack = withoutOwnLines(this.stack);
  }
}

/** The cluster did not start. */
export class StartError extends KlammError {}

/** The klamm binary was not found. */
export class BinaryNotFoundError extends StartError {}

/** The cluster is not running: it was closed, was killed, or crashed. */
export class ClusterDeadError extends KlammError {}

/** A record's key or value cannot be converted to plain data. */
export class DecodeError extends KlammError {}

/** The result of a step, in the format of `klamm scenario run --json`. */
export type StepResult = Record<string, unknown>;

/** A step or condition failed, or a fault never fired. */
export class ExpectationError extends Error {
  override name = "ExpectationError";
  /** The result of each step that ran, with the failed step last. */
  declare readonly steps: StepResult[];

  constructor(message: string, steps: StepResult[] = [], options?: ErrorOptions) {
    super(message, options);
    set(this, "steps", steps);
    this.stack = withoutOwnLines(this.stack);
  }
}

/** A diagnostic for an invalid step. */
export interface StepError {
  line: number;
  column: number;
  message: string;
  label: string;
  help: string | null;
  /** `HEADER_AFTER_STEP` for a line that configures a cluster that is already running. */
  code?: string | null;
}

/** An error response of the control API. */
export interface ErrorResponse {
  error: string;
  message: string;
  message_without_lines?: string;
  errors?: StepError[];
}

/** The cluster rejected a request. */
export class RefusedError extends KlammError {
  /** The error name, which is Kafka's if there is one. */
  readonly error: string;
  /** The diagnostics for invalid steps. */
  declare readonly errors: StepError[];
  /** The message without the line number of a failed fault step. */
  declare readonly messageWithoutLines: string;

  constructor(response: ErrorResponse) {
    super(response.message);
    this.error = response.error;
    set(this, "errors", response.errors ?? []);
    set(this, "messageWithoutLines", response.message_without_lines ?? response.message);
  }

  /** Creates the most specific error class for an error response. */
  static of(response: ErrorResponse): RefusedError {
    return new (KINDS[response.error] ?? RefusedError)(response);
  }
}

/** The topic or partition does not exist. */
export class UnknownTopicOrPartitionError extends RefusedError {}
/** The topic already exists. */
export class TopicAlreadyExistsError extends RefusedError {}
/** The topic name is invalid. */
export class InvalidTopicError extends RefusedError {}
/** The partition count is invalid. */
export class InvalidPartitionsError extends RefusedError {}
/** The replication factor exceeds the number of brokers. */
export class InvalidReplicationFactorError extends RefusedError {}
/** A configuration key is unknown, or its value is invalid. */
export class InvalidConfigError extends RefusedError {}
/** The broker or controller does not exist. */
export class BrokerIdNotRegisteredError extends RefusedError {}
/** The group does not exist. */
export class GroupIdNotFoundError extends RefusedError {}
/** The metric does not exist. */
export class MetricNotFoundError extends RefusedError {}
/** The broker is down, or has no replica of the partition. */
export class ReplicaNotAvailableError extends RefusedError {}
/** The request is invalid. */
export class InvalidRequestError extends RefusedError {}
/** The steps are invalid, and none was run. */
export class InvalidStepsError extends RefusedError {}
/** The operation is not possible in the cluster's current state. */
export class ImpossibleError extends RefusedError {}
/** A node failed to perform the operation. */
export class NodeFailedError extends RefusedError {}

const KINDS: Record<string, typeof RefusedError> = {
  UNKNOWN_TOPIC_OR_PARTITION: UnknownTopicOrPartitionError,
  TOPIC_ALREADY_EXISTS: TopicAlreadyExistsError,
  INVALID_TOPIC_EXCEPTION: InvalidTopicError,
  INVALID_PARTITIONS: InvalidPartitionsError,
  INVALID_REPLICATION_FACTOR: InvalidReplicationFactorError,
  INVALID_CONFIG: InvalidConfigError,
  BROKER_ID_NOT_REGISTERED: BrokerIdNotRegisteredError,
  GROUP_ID_NOT_FOUND: GroupIdNotFoundError,
  METRIC_NOT_FOUND: MetricNotFoundError,
  REPLICA_NOT_AVAILABLE: ReplicaNotAvailableError,
  INVALID_REQUEST: InvalidRequestError,
  INVALID_STEPS: InvalidStepsError,
  IMPOSSIBLE: ImpossibleError,
  NODE_FAILED: NodeFailedError,
};
