// The requests that clients have sent.

/** A request that a client sent. */
export interface SentRequest {
  /** The cluster time at which the request arrived, in milliseconds. */
  atMs: number;
  /** The `client.id`. */
  client: string;
  /** The id of the broker that received the request. */
  broker: number;
  /** The name of the API, such as `Produce`. */
  api: string;
  /** The API version. */
  version: number;
  /** The topics that the request is about. */
  topics: string[];
  /** The partitions, such as `orders-0`. An incremental fetch has all of its session. */
  partitions: string[];
  /** A description of the request's contents, such as its offsets and its group. */
  summary: string;
  /** `pending`, `responded`, `damaged`, `no-response`, `closed-by-broker` or `closed-by-client`. */
  outcome: string;
  /** The names of the error codes in the response. */
  errors: string[];
  /** The faults that fired at the request. */
  faults: AppliedFault[];
}

/** A fault that fired at a request. */
export interface AppliedFault {
  /** The fault's id. */
  id: number;
  /** What the fault did, such as `dropped the request`. */
  effect: string;
}
