package klamm;

import java.util.List;

/**
 * The methods of {@link Klamm} that inject a common failure.
 *
 * <p>A method throws {@link KlammException} if its failure cannot apply. One that waits for a client's request returns
 * a {@link Fault}, which fails the test if it never fires. The step of the same name has more options: {@code
 * klamm.inject(Steps.loseAck("orders").client("shop").nth(2))}.
 */
public interface Recipes {
  /**
   * Runs a fault step.
   *
   * @param step the step
   * @return the faults that it created
   */
  List<Fault> inject(Step step);

  /**
   * Handles a topic's next Produce request, but closes the connection instead of responding. The
   * producer retries, which writes a duplicate unless it is idempotent.
   *
   * @param topic the topic
   * @return the fault
   */
  default Fault loseAck(String topic) {
    return inject(Steps.loseAck(topic)).get(0);
  }

  /**
   * Rejects the next Produce request for a topic, and writes none of its records. The default error
   * is INVALID_RECORD, which clients do not retry, so it reaches the application.
   *
   * @param topic the topic
   * @return the fault
   */
  default Fault rejectProduce(String topic) {
    return inject(Steps.rejectProduce(topic)).get(0);
  }

  /**
   * Rejects the next Produce request for a topic, and writes none of its records.
   *
   * @param topic the topic
   * @param error the error's Kafka name
   * @return the fault
   */
  default Fault rejectProduce(String topic, String error) {
    return inject(Steps.rejectProduce(topic).error(error)).get(0);
  }

  /**
   * Crashes a partition's leader after its next write, before any follower has the records. Records
   * that were acknowledged with acks=1 are lost. Another replica takes over immediately, and the
   * call fails if there is none.
   *
   * @param topic the topic
   * @param partition the partition index
   * @return the fault
   */
  default Fault loseUnreplicatedRecords(String topic, int partition) {
    return inject(Steps.loseUnreplicatedRecords(topic + "-" + partition)).get(0);
  }

  /**
   * Evicts the member of a group that next commits a higher offset, just before that commit. The
   * commit is rejected and the group rebalances, so the records since the previous commit are
   * delivered again.
   *
   * @param group the group id
   * @return the fault
   */
  default Fault rebalanceMidBatch(String group) {
    return inject(Steps.rebalanceMidBatch(group)).get(0);
  }

  /**
   * Evicts the members of a group, and rewinds each of its committed offsets. A running consumer
   * notices at its next heartbeat or commit. Fails if the group has not consumed a record.
   *
   * @param group the group id
   * @param records the number of records in each partition
   */
  default void redeliver(String group, int records) {
    inject(Steps.redeliver(group).records(records));
  }

  /**
   * Aborts a producer's open transaction, as its coordinator does after a timeout. Fails if the
   * producer has no open transaction.
   *
   * @param transactionalId the producer's {@code transactional.id}
   */
  default void timeOutTransaction(String transactionalId) {
    inject(Steps.timeOutTransaction(transactionalId));
  }

  /**
   * Times out the next transaction that a producer commits, just before the commit.
   *
   * @param transactionalId the producer's {@code transactional.id}
   * @return the fault
   */
  default Fault timeOutNextTransaction(String transactionalId) {
    return inject(Steps.timeOutNextTransaction(transactionalId)).get(0);
  }

  /**
   * Moves a group's coordinator to another broker.
   *
   * @param group the group id
   */
  default void moveGroupCoordinator(String group) {
    inject(Steps.moveGroupCoordinator(group));
  }

  /**
   * Moves a transactional id's coordinator to another broker.
   *
   * @param transactionalId the producer's {@code transactional.id}
   */
  default void moveTransactionCoordinator(String transactionalId) {
    inject(Steps.moveTransactionCoordinator(transactionalId));
  }

  /**
   * Appends a record with a null value. By default, it has the key of the partition's latest
   * record.
   *
   * @param topic the topic
   * @param partition the partition index
   */
  default void insertTombstone(String topic, int partition) {
    inject(Steps.insertTombstone(topic + "-" + partition));
  }

  /**
   * Appends a record with a null value.
   *
   * @param topic the topic
   * @param partition the partition index
   * @param key the record's key
   */
  default void insertTombstone(String topic, int partition, String key) {
    inject(Steps.insertTombstone(topic + "-" + partition).key(key));
  }

  /**
   * Appends a record whose value is not valid UTF-8, JSON or Protobuf. By default, it has the key
   * of the partition's latest record.
   *
   * @param topic the topic
   * @param partition the partition index
   */
  default void insertPoisonPill(String topic, int partition) {
    inject(Steps.insertPoisonPill(topic + "-" + partition));
  }

  /**
   * Appends a record whose value is not valid UTF-8, JSON or Protobuf.
   *
   * @param topic the topic
   * @param partition the partition index
   * @param key the record's key
   */
  default void insertPoisonPill(String topic, int partition, String key) {
    inject(Steps.insertPoisonPill(topic + "-" + partition).key(key));
  }

  /**
   * Crashes a broker if it is running, and starts it on a new port. The old port rejects
   * connections.
   *
   * @param broker the broker's node id
   */
  default void restartAtNewAddress(int broker) {
    inject(Steps.restartAtNewAddress(broker));
  }

  /**
   * Starts a new broker with the given ID and an empty disk. As in Kafka, no existing partition
   * moves to it.
   *
   * @param broker the broker's node id
   */
  default void addBroker(int broker) {
    inject(Steps.addBroker(broker));
  }

  /**
   * Starts a new broker with the given ID and an empty disk.
   *
   * @param broker the broker's node id
   * @param rack the broker's rack
   */
  default void addBroker(int broker, String rack) {
    inject(Steps.addBroker(broker).rack(rack));
  }

  /**
   * Crashes every broker. Healing the fault starts them again.
   *
   * @return the fault
   */
  default Fault brokersDown() {
    return inject(Steps.brokersDown()).get(0);
  }

  /**
   * Holds every request of a client until the fault is healed.
   *
   * @return the fault
   */
  default Fault brokersUnresponsive() {
    return inject(Steps.brokersUnresponsive()).get(0);
  }

  /**
   * Rejects a topic's writes with acks=all with NOT_ENOUGH_REPLICAS until the fault is healed.
   *
   * @param topic the topic
   * @return the fault
   */
  default Fault notEnoughReplicas(String topic) {
    return inject(Steps.notEnoughReplicas(topic)).get(0);
  }

  /**
   * Closes the clients' connections, and rejects SASL authentication until the fault is healed.
   *
   * @return the fault
   */
  default Fault expireCredentials() {
    return inject(Steps.expireCredentials()).get(0);
  }

  /** Restarts each broker gracefully, and waits until all replicas are in sync after each. */
  default void rollingRestart() {
    inject(Steps.rollingRestart());
  }

  /**
   * Deletes a topic, and creates it again with the same replicas and configuration.
   *
   * @param topic the topic
   */
  default void recreateTopic(String topic) {
    inject(Steps.recreateTopic(topic));
  }
}
