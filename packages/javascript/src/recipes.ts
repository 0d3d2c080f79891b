// Common failures, each injected with one call.

import type { Fault, Faults } from "./faults.js";
import { Line, type Scalar } from "./line.js";

/**
 * The methods of a cluster that inject a common failure.
 *
 * A method throws `RefusedError` if its failure cannot apply. One that waits for a client's request returns a `Fault`,
 * which fails the test if it never fires. The scenario step of the same name has more options:
 * `cluster.step.loseAck("orders", { client: "shop", nth: 2 })`.
 */
export abstract class Recipes {
  /** The cluster's faults. */
  abstract get faults(): Faults;

  /**
   * Handles a topic's next Produce request, but closes the connection instead of responding. The producer retries,
   * which writes a duplicate unless it is idempotent.
   */
  loseAck(topic: string): Promise<Fault> {
    return this.#inject("lose-ack", topic);
  }

  /**
   * Rejects the next Produce request for a topic, and writes none of its records. The default error is INVALID_RECORD,
   * which clients do not retry, so it reaches the application.
   */
  rejectProduce(topic: string, error?: string): Promise<Fault> {
    return this.#inject("reject-produce", topic, { error });
  }

  /**
   * Crashes a partition's leader after its next write, before any follower has the records. Records that were
   * acknowledged with acks=1 are lost. Another replica takes over immediately, and the call fails if there is none.
   */
  loseUnreplicatedRecords(topic: string, partition: number): Promise<Fault> {
    return this.#inject("lose-unreplicated-records", `${topic}-${partition}`);
  }

  /**
   * Evicts the member of a group that next commits a higher offset, just before that commit. The commit is rejected and
   * the group rebalances, so the records since the previous commit are delivered again.
   */
  rebalanceMidBatch(group: string): Promise<Fault> {
    return this.#inject("rebalance-mid-batch", group);
  }

  /**
   * Evicts the members of a group, and rewinds each of its committed offsets. A running consumer notices at its next
   * heartbeat or commit. Fails if the group has not consumed a record.
   */
  async redeliver(group: string, records = 1): Promise<void> {
    await this.#inject("redeliver", group, { records });
  }

  /**
   * Aborts a producer's open transaction, as its coordinator does after a timeout. Fails if the producer has no open
   * transaction.
   */
  async timeOutTransaction(transactionalId: string): Promise<void> {
    await this.#inject("time-out-transaction", transactionalId);
  }

  /** Times out the next transaction that a producer commits, just before the commit. */
  timeOutNextTransaction(transactionalId: string): Promise<Fault> {
    return this.#inject("time-out-next-transaction", transactionalId);
  }

  /** Moves a group's coordinator to another broker. */
  async moveGroupCoordinator(group: string): Promise<void> {
    await this.#inject("move-group-coordinator", group);
  }

  /** Moves a transactional id's coordinator to another broker. */
  async moveTransactionCoordinator(transactionalId: string): Promise<void> {
    await this.#inject("move-transaction-coordinator", transactionalId);
  }

  /** Appends a record with a null value. By default, it has the key of the partition's latest record. */
  async insertTombstone(topic: string, partition: number, key?: string): Promise<void> {
    await this.#inject("insert-tombstone", `${topic}-${partition}`, { key });
  }

  /**
   * Appends a record whose value is not valid UTF-8, JSON or Protobuf. By default, it has the key of the partition's
   * latest record.
   */
  async insertPoisonPill(topic: string, partition: number, key?: string): Promise<void> {
    await this.#inject("insert-poison-pill", `${topic}-${partition}`, { key });
  }

  /** Crashes a broker if it is running, and starts it on a new port. The old port rejects connections. */
  async restartAtNewAddress(broker: number): Promise<void> {
    await this.#inject("restart-at-new-address", broker);
  }

  /** Starts a new broker with the given ID and an empty disk. As in Kafka, no existing partition moves to it. */
  async addBroker(broker: number, rack?: string): Promise<void> {
    await this.#inject("add-broker", broker, { rack });
  }

  /** Crashes every broker. Healing the fault starts them again. */
  brokersDown(): Promise<Fault> {
    return this.#inject("brokers-down");
  }

  /** Holds every request of a client until the fault is healed. */
  brokersUnresponsive(): Promise<Fault> {
    return this.#inject("brokers-unresponsive");
  }

  /** Rejects a topic's writes with acks=all with NOT_ENOUGH_REPLICAS until the fault is healed. */
  notEnoughReplicas(topic: string): Promise<Fault> {
    return this.#inject("not-enough-replicas", topic);
  }

  /** Closes the clients' connections, and rejects SASL authentication until the fault is healed. */
  expireCredentials(): Promise<Fault> {
    return this.#inject("expire-credentials");
  }

  /** Restarts each broker gracefully, and waits until all replicas are in sync after each. */
  async rollingRestart(): Promise<void> {
    await this.#inject("rolling-restart");
  }

  /** Deletes a topic, and creates it again with the same replicas and configuration. */
  async recreateTopic(topic: string): Promise<void> {
    await this.#inject("recreate-topic", topic);
  }

  async #inject(keyword: string, subject?: Scalar, options: Record<string, Scalar | undefined> = {}): Promise<Fault> {
    const [fault] = await this.faults.inject(Line.of(keyword, subject === undefined ? [] : [subject, options]));
    return fault as Fault;
  }
}
