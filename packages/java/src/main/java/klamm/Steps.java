// Generated from the scenario grammar by `cargo xtask codegen packages`. Do not edit.
package klamm;

import java.time.Duration;

/** Every step of the scenario language, for {@link Klamm#run(Step...)}. */
public final class Steps {
  private Steps() {}

  /**
   * Declares a producer, which sends records only when a step requests it. By default it does not retry, so that
   * every error is visible.
   *
   * @param name a name
   * @return the line
   */
  public static Producer producer(String name) {
    return new Producer(name);
  }

  /**
   * Declares a consumer, which acts only when a step requests it. With {@code consume}, it sends plain fetches, so
   * that every error is visible. With {@code assign}, {@code subscribe} and {@code poll}, it behaves like Kafka's
   * consumer.
   *
   * @param name a name
   * @return the line
   */
  public static Consumer consumer(String name) {
    return new Consumer(name);
  }

  /**
   * Adds a note to the report. A line that consists only of a quoted string is also a note.
   *
   * @param prose a string
   * @return the line
   */
  public static Step note(String... prose) {
    return new Step("note", (Object) prose);
  }

  /**
   * Sets a user's SCRAM password, creating the user if necessary. Existing clients keep their old password, and PLAIN
   * keeps the passwords that the cluster started with.
   *
   * @param user a string
   * @return the line
   */
  public static AlterUser alterUser(String user) {
    return new AlterUser(user);
  }

  /**
   * Deletes a user's SCRAM credentials. Authenticated connections remain valid until their sessions expire.
   *
   * @param user a string
   * @return the line
   */
  public static DeleteUser deleteUser(String user) {
    return new DeleteUser(user);
  }

  /**
   * Creates ACLs, with the same syntax as {@code acl}.
   *
   * @param permission a string
   * @param user a string
   * @param operation a string
   * @return the line
   */
  public static CreateAcl createAcl(String permission, String user, String... operation) {
    return new CreateAcl(permission, user, operation);
  }

  /**
   * Deletes existing ACLs. Specify them exactly as they were created.
   *
   * @param permission a string
   * @param user a string
   * @param operation a string
   * @return the line
   */
  public static DeleteAcl deleteAcl(String permission, String user, String... operation) {
    return new DeleteAcl(permission, user, operation);
  }

  /**
   * Sends records without waiting for their results. Each record is given as its value, which is also its name in
   * {@code await} and in the {@code result} expectation. A record is sent as soon as the previous one has been sent,
   * without waiting for its response.
   *
   * @param producer a name
   * @param record a string
   * @return the line
   */
  public static Send send(String producer, String... record) {
    return new Send(producer, record);
  }

  /**
   * Sends records, by default one per batch, and waits for their results. Every record must succeed unless {@code
   * error} is given.
   *
   * @param producer a name
   * @param record a string
   * @return the line
   */
  public static Produce produce(String producer, String... record) {
    return new Produce(producer, record);
  }

  /**
   * Sends records again without waiting for their results, as an application does after an error. They get new
   * sequence numbers, so an idempotent producer writes them again too.
   *
   * @param producer a name
   * @param record a string
   * @return the line
   */
  public static Step resend(String producer, String... record) {
    return new Step("resend", producer, record);
  }

  /**
   * Waits for the results of the given records, or of all pending records if none are given. If none are pending
   * either, it checks the results that no earlier step has checked.
   *
   * @param producer a name
   * @param record a string
   * @return the line
   */
  public static Await await(String producer, String... record) {
    return new Await(producer, record);
  }

  /**
   * Runs a transaction operation on a producer with a {@code transactional-id}. {@code init} gets a producer id and
   * epoch, and fences earlier producers with the same transactional id. {@code begin} starts a transaction, which
   * includes all records sent afterwards. {@code commit} and {@code abort} wait for the pending records and end the
   * transaction.
   *
   * @param producer a name
   * @param what a string
   * @return the line
   */
  public static Transaction transaction(String producer, String what) {
    return new Transaction(producer, what);
  }

  /**
   * Commits a group's offset as part of a producer's transaction.
   *
   * @param producer a name
   * @return the line
   */
  public static SendOffset sendOffset(String producer) {
    return new SendOffset(producer);
  }

  /**
   * Commits a group's offset as part of a producer's transaction.
   *
   * @param producer a name
   * @param partition a partition, such as t-0
   * @return the line
   */
  public static SendOffset sendOffset(String producer, String partition) {
    return new SendOffset(producer, partition);
  }

  /**
   * Writes a record with this producer epoch for the producer's transactional id directly to {@code
   * __transaction_state}, as an admin client can. The coordinator picks it up the next time that it loads its log.
   * Use it to reach a high epoch without running that many transactions.
   *
   * @param producer a name
   * @param epoch a non-negative integer
   * @return the line
   */
  public static WriteEpoch writeEpoch(String producer, long epoch) {
    return new WriteEpoch(producer, epoch);
  }

  /**
   * Reads a partition up to the last offset that is visible to the consumer. It stops in front of a corrupt batch,
   * with CORRUPT_MESSAGE.
   *
   * @param consumer a name
   * @return the line
   */
  public static Consume consume(String consumer) {
    return new Consume(consumer);
  }

  /**
   * Reads a partition up to the last offset that is visible to the consumer. It stops in front of a corrupt batch,
   * with CORRUPT_MESSAGE.
   *
   * @param consumer a name
   * @param partition a partition, such as t-0
   * @return the line
   */
  public static Consume consume(String consumer, String partition) {
    return new Consume(consumer, partition);
  }

  /**
   * Looks up an offset at a partition's leader (ListOffsets), like {@code offsetsForTimes}, {@code beginningOffsets},
   * {@code endOffsets} and {@code kafka-get-offsets.sh}. The latest offset is the high watermark, or the last stable
   * offset for a consumer with isolation=read_committed.
   *
   * @param consumer a name
   * @return the line
   */
  public static ListOffsets listOffsets(String consumer) {
    return new ListOffsets(consumer);
  }

  /**
   * Looks up an offset at a partition's leader (ListOffsets), like {@code offsetsForTimes}, {@code beginningOffsets},
   * {@code endOffsets} and {@code kafka-get-offsets.sh}. The latest offset is the high watermark, or the last stable
   * offset for a consumer with isolation=read_committed.
   *
   * @param consumer a name
   * @param partition a partition, such as t-0
   * @return the line
   */
  public static ListOffsets listOffsets(String consumer, String partition) {
    return new ListOffsets(consumer, partition);
  }

  /**
   * Advances time. For ten minutes or more, it skips idle periods that contain only routine activity, such as empty
   * fetches, heartbeats and periodic checks.
   *
   * @param time a duration, such as 30s or 250ms
   * @return the line
   */
  public static Step advance(String time) {
    return new Step("advance", time);
  }

  /**
   * Advances time. For ten minutes or more, it skips idle periods that contain only routine activity, such as empty
   * fetches, heartbeats and periodic checks.
   *
   * @param time a duration, such as 30s or 250ms
   * @return the line
   */
  public static Step advance(Duration time) {
    return new Step("advance", Values.time(time));
  }

  /**
   * Waits until every running replica is in sync and has the same log end offset and high watermark as its leader.
   *
   * @return the line
   */
  public static Settle settle() {
    return new Settle();
  }

  /**
   * Advances time until this long after the first step, then runs the block.
   *
   * @param time a duration, such as 30s or 250ms
   * @param block the nested lines
   * @return the line
   */
  public static Step at(String time, Step... block) {
    Step line = new Step("at", time);
    line.hold(block);
    return line;
  }

  /**
   * Advances time until this long after the first step, then runs the block.
   *
   * @param time a duration, such as 30s or 250ms
   * @param block the nested lines
   * @return the line
   */
  public static Step at(Duration time, Step... block) {
    Step line = new Step("at", Values.time(time));
    line.hold(block);
    return line;
  }

  /**
   * Runs the block this many times. The records and faults that the block names get the iteration's number, from 0:
   * {@code a} becomes {@code a0}, {@code a1} and so on, and {@code r1} becomes {@code r1-0}. Later lines of the block
   * refer to them without the number. All {@code repeat} blocks together can expand to 100,000 steps.
   *
   * @param times a non-negative integer
   * @param block the nested lines
   * @return the line
   */
  public static Step repeat(long times, Step... block) {
    Step line = new Step("repeat", times);
    line.hold(block);
    return line;
  }

  /**
   * Creates a topic.
   *
   * @param name a name
   * @param block the nested lines
   * @return the line
   */
  public static CreateTopic createTopic(String name, Placement... block) {
    CreateTopic line = new CreateTopic(name);
    line.hold(block);
    return line;
  }

  /**
   * Deletes a topic.
   *
   * @param name a name
   * @return the line
   */
  public static DeleteTopic deleteTopic(String name) {
    return new DeleteTopic(name);
  }

  /**
   * Sets configuration keys of a topic, a group or one broker. If none of these is given, sets them for all brokers.
   * The topic can be an internal one, once it exists.
   *
   * @return the line
   */
  public static AlterConfig alterConfig() {
    return new AlterConfig();
  }

  /**
   * Sets configuration keys of a topic, a group or one broker. If none of these is given, sets them for all brokers.
   * The topic can be an internal one, once it exists.
   *
   * @param topic a name
   * @return the line
   */
  public static AlterConfig alterConfig(String topic) {
    return new AlterConfig(topic);
  }

  /**
   * Sets the quotas of a user, a client id, or a combination of both. A value of 0 removes the quota. Unauthenticated
   * clients are the user ANONYMOUS, and admin steps use the {@code client.id} klamm.
   *
   * @return the line
   */
  public static AlterQuota alterQuota() {
    return new AlterQuota();
  }

  /**
   * Increases a topic's partition count to the given total.
   *
   * @param topic a name
   * @param count a non-negative integer
   * @return the line
   */
  public static AddPartitions addPartitions(String topic, long count) {
    return new AddPartitions(topic, count);
  }

  /**
   * Requests a topic's metadata from a broker, as clients do to find the leaders before they produce or fetch.
   *
   * @param topic a name
   * @return the line
   */
  public static Metadata metadata(String topic) {
    return new Metadata(topic);
  }

  /**
   * Deletes the records of a partition below an offset.
   *
   * @param partition a partition, such as t-0
   * @return the line
   */
  public static DeleteRecords deleteRecords(String partition) {
    return new DeleteRecords(partition);
  }

  /**
   * Manually aborts a transaction in one partition, like {@code kafka-transactions.sh abort} (KIP-664). It looks up
   * the producer at the partition's leader and writes an abort marker there, bypassing the transaction coordinator.
   *
   * @return the line
   */
  public static AbortTransaction abortTransaction() {
    return new AbortTransaction();
  }

  /**
   * Manually aborts a transaction in one partition, like {@code kafka-transactions.sh abort} (KIP-664). It looks up
   * the producer at the partition's leader and writes an abort marker there, bypassing the transaction coordinator.
   *
   * @param partition a partition, such as t-0
   * @return the line
   */
  public static AbortTransaction abortTransaction(String partition) {
    return new AbortTransaction(partition);
  }

  /**
   * Triggers a leader election of the given type: {@code preferred} or {@code unclean}.
   *
   * @param how a string
   * @return the line
   */
  public static Elect elect(String how) {
    return new Elect(how);
  }

  /**
   * Triggers a leader election of the given type: {@code preferred} or {@code unclean}.
   *
   * @param how a string
   * @param partition a partition, such as t-0
   * @return the line
   */
  public static Elect elect(String how, String partition) {
    return new Elect(how, partition);
  }

  /**
   * Starts or cancels a partition reassignment.
   *
   * @return the line
   */
  public static Reassign reassign() {
    return new Reassign();
  }

  /**
   * Starts or cancels a partition reassignment.
   *
   * @param partition a partition, such as t-0
   * @return the line
   */
  public static Reassign reassign(String partition) {
    return new Reassign(partition);
  }

  /**
   * Unregisters a broker from the cluster.
   *
   * @param broker a node id
   * @return the line
   */
  public static Unregister unregister(int broker) {
    return new Unregister(broker);
  }

  /**
   * Raises the level of a feature, as {@code kafka-features.sh upgrade} does.
   *
   * @param feature a string
   * @param level a non-negative integer
   * @return the line
   */
  public static UpgradeFeature upgradeFeature(String feature, long level) {
    return new UpgradeFeature(feature, level);
  }

  /**
   * Removes a controller from the voters of the metadata quorum (KIP-853). This requires {@code kraft.version} 1.
   *
   * @param controller a node id
   * @return the line
   */
  public static RemoveVoter removeVoter(int controller) {
    return new RemoveVoter(controller);
  }

  /**
   * Applies the block only to runs whose Kafka version matches one of the conditions, such as "3.6", "&gt;=3.7" or
   * "&lt;4.0".
   *
   * @param release a Kafka version in quotes, such as "3.6"
   * @return the line
   */
  public static ForVersions forVersions(String... release) {
    return new ForVersions((Object) release);
  }

  /**
   * Checks that all expectations in the block pass now.
   *
   * @param block the nested lines
   * @return the line
   */
  public static Step expect(Expectation... block) {
    Step line = new Step("expect");
    line.hold(block);
    return line;
  }

  /**
   * Waits until all expectations in the block pass at the same time.
   *
   * @param block the nested lines
   * @return the line
   */
  public static ExpectEventually expectEventually(Expectation... block) {
    ExpectEventually line = new ExpectEventually();
    line.hold(block);
    return line;
  }

  /**
   * Advances time, and checks that all expectations in the block pass at every moment.
   *
   * @param block the nested lines
   * @return the line
   */
  public static ExpectAlways expectAlways(Expectation... block) {
    ExpectAlways line = new ExpectAlways();
    line.hold(block);
    return line;
  }

  /**
   * Starts producing at a fixed rate in the background while the following steps run. Each record is sent in its own
   * batch, outside any transaction. The load pauses while 100 records are pending. The report summarizes its results
   * in one line per step. Repeat the step to change the rate.
   *
   * @param producer a name
   * @return the line
   */
  public static Load load(String producer) {
    return new Load(producer);
  }

  /**
   * Stops a producer's background load, and waits until each of its records has succeeded or failed.
   *
   * @param producer a name
   * @return the line
   */
  public static EndLoad endLoad(String producer) {
    return new EndLoad(producer);
  }

  /**
   * Subscribes a consumer to topics. The consumer must have a group, which it joins during {@code poll}.
   *
   * @param consumer a name
   * @param topic a name
   * @return the line
   */
  public static Step subscribe(String consumer, String... topic) {
    return new Step("subscribe", consumer, topic);
  }

  /**
   * Unsubscribes a consumer, which leaves its group gracefully.
   *
   * @param consumer a name
   * @return the line
   */
  public static Step unsubscribe(String consumer) {
    return new Step("unsubscribe", consumer);
  }

  /**
   * Assigns partitions to a consumer manually, without group management.
   *
   * @param consumer a name
   * @param partition a partition, such as t-0
   * @return the line
   */
  public static Step assign(String consumer, String... partition) {
    return new Step("assign", consumer, partition);
  }

  /**
   * Polls a consumer that has a subscription or an assignment. Like Kafka's consumer, it joins its group, sends
   * heartbeats, looks up its positions, validates them after a leader change and resets them if necessary.
   *
   * @param consumer a name
   * @return the line
   */
  public static Poll poll(String consumer) {
    return new Poll(consumer);
  }

  /**
   * Sets a consumer's position in a partition.
   *
   * @param consumer a name
   * @return the line
   */
  public static Seek seek(String consumer) {
    return new Seek(consumer);
  }

  /**
   * Sets a consumer's position in a partition.
   *
   * @param consumer a name
   * @param partition a partition, such as t-0
   * @return the line
   */
  public static Seek seek(String consumer, String partition) {
    return new Seek(consumer, partition);
  }

  /**
   * Commits offsets for a consumer's group.
   *
   * @param consumer a name
   * @return the line
   */
  public static Commit commit(String consumer) {
    return new Commit(consumer);
  }

  /**
   * Commits offsets for a consumer's group.
   *
   * @param consumer a name
   * @param partition a partition, such as t-0
   * @return the line
   */
  public static Commit commit(String consumer, String partition) {
    return new Commit(consumer, partition);
  }

  /**
   * Sends an extra classic-protocol heartbeat on behalf of a member, and checks the coordinator's response.
   *
   * @param consumer a name
   * @return the line
   */
  public static Heartbeat heartbeat(String consumer) {
    return new Heartbeat(consumer);
  }

  /**
   * Makes a consumer fetch from the given broker, even if it is not the leader. Omit the broker to fetch from the
   * leader again.
   *
   * @param consumer a name
   * @return the line
   */
  public static Step fetchFrom(String consumer) {
    return new Step("fetch-from", consumer);
  }

  /**
   * Makes a consumer fetch from the given broker, even if it is not the leader. Omit the broker to fetch from the
   * leader again.
   *
   * @param consumer a name
   * @param broker a node id
   * @return the line
   */
  public static Step fetchFrom(String consumer, int broker) {
    return new Step("fetch-from", consumer, broker);
  }

  /**
   * Kills a consumer's process, so that it does not leave its group gracefully.
   *
   * @param consumer a name
   * @return the line
   */
  public static Step killConsumer(String consumer) {
    return new Step("kill-consumer", consumer);
  }

  /**
   * Declares a share consumer (KIP-932), which acts only when a step requests it. Its name is its member id. It sends
   * a heartbeat with each of its steps, and none in between.
   *
   * @param name a name
   * @return the line
   */
  public static ShareConsumer shareConsumer(String name) {
    return new ShareConsumer(name);
  }

  /**
   * Joins the share group with a subscription to these topics, and waits until a partition is assigned. A new group
   * starts at the end of the log as of its first fetch.
   *
   * @param shareConsumer a name
   * @param topic a name
   * @return the line
   */
  public static ShareJoin shareJoin(String shareConsumer, String... topic) {
    return new ShareJoin(shareConsumer, topic);
  }

  /**
   * Acquires records from a partition's leader. They stay locked for this consumer until it acknowledges them or the
   * lock expires ({@code group.share.record.lock.duration.ms}). If the share session is lost, as after a restart, the
   * consumer opens a new one.
   *
   * @param shareConsumer a name
   * @return the line
   */
  public static SharePoll sharePoll(String shareConsumer) {
    return new SharePoll(shareConsumer);
  }

  /**
   * Acquires records from a partition's leader. They stay locked for this consumer until it acknowledges them or the
   * lock expires ({@code group.share.record.lock.duration.ms}). If the share session is lost, as after a restart, the
   * consumer opens a new one.
   *
   * @param shareConsumer a name
   * @param partition a partition, such as t-0
   * @return the line
   */
  public static SharePoll sharePoll(String shareConsumer, String partition) {
    return new SharePoll(shareConsumer, partition);
  }

  /**
   * Acknowledges the given acquired records, or all of them if none are given. The types are {@code accept}
   * (processed), {@code release} (available for redelivery), {@code reject} (never redelivered) and {@code renew}
   * (keep the records and extend their locks).
   *
   * @param shareConsumer a name
   * @param how a string
   * @param record a string
   * @return the line
   */
  public static Acknowledge acknowledge(String shareConsumer, String how, String... record) {
    return new Acknowledge(shareConsumer, how, record);
  }

  /**
   * Leaves the share group gracefully.
   *
   * @param shareConsumer a name
   * @return the line
   */
  public static ShareLeave shareLeave(String shareConsumer) {
    return new ShareLeave(shareConsumer);
  }

  /**
   * Handles the next Produce request for a topic, then closes the connection instead of responding. The producer
   * retries, which writes a duplicate unless it is idempotent.
   *
   * @param topic a name
   * @return the line
   */
  public static LoseAck loseAck(String topic) {
    return new LoseAck(topic);
  }

  /**
   * Responds to the next Produce request for a topic with an error, and writes none of its records.
   *
   * @param topic a name
   * @return the line
   */
  public static RejectProduce rejectProduce(String topic) {
    return new RejectProduce(topic);
  }

  /**
   * Crashes a partition's leader after it has handled the next Produce request and before any follower has the
   * records, and makes the controller fence it immediately. Records that were acknowledged with acks=1 are lost.
   * Fails if no running replica can take over.
   *
   * @param partition a partition, such as t-0
   * @return the line
   */
  public static LoseUnreplicatedRecords loseUnreplicatedRecords(String partition) {
    return new LoseUnreplicatedRecords(partition);
  }

  /**
   * Evicts the member of a group that next commits a higher offset, just before the coordinator handles that commit.
   * The commit is rejected and the group rebalances, so the records since the previous commit are delivered again.
   *
   * @param group a string
   * @return the line
   */
  public static RebalanceMidBatch rebalanceMidBatch(String group) {
    return new RebalanceMidBatch(group);
  }

  /**
   * Evicts the members of a group and rewinds each of its committed offsets, so that it receives its last records
   * again. A member notices at its next heartbeat or commit.
   *
   * @param group a string
   * @return the line
   */
  public static Redeliver redeliver(String group) {
    return new Redeliver(group);
  }

  /**
   * Aborts a producer's open transaction and bumps its epoch, as its coordinator does after transaction.timeout.ms.
   * Fails if the producer has no open transaction.
   *
   * @param transactionalId a string
   * @return the line
   */
  public static Step timeOutTransaction(String transactionalId) {
    return new Step("time-out-transaction", transactionalId);
  }

  /**
   * Times out the next transaction that a producer commits, just before the coordinator handles the commit.
   *
   * @param transactionalId a string
   * @return the line
   */
  public static TimeOutNextTransaction timeOutNextTransaction(String transactionalId) {
    return new TimeOutNextTransaction(transactionalId);
  }

  /**
   * Moves a group's coordinator to another broker that has an in-sync replica of its state. To choose the broker, use
   * {@code move-coordinator}.
   *
   * @param group a string
   * @return the line
   */
  public static Step moveGroupCoordinator(String group) {
    return new Step("move-group-coordinator", group);
  }

  /**
   * Moves a transactional id's coordinator to another broker that has an in-sync replica of its state.
   *
   * @param transactionalId a string
   * @return the line
   */
  public static Step moveTransactionCoordinator(String transactionalId) {
    return new Step("move-transaction-coordinator", transactionalId);
  }

  /**
   * Appends a record with a null value to a partition.
   *
   * @param partition a partition, such as t-0
   * @return the line
   */
  public static InsertTombstone insertTombstone(String partition) {
    return new InsertTombstone(partition);
  }

  /**
   * Appends an undecodable record to a partition. Its value is not valid UTF-8, JSON or Protobuf, and is not in a
   * schema registry's format.
   *
   * @param partition a partition, such as t-0
   * @return the line
   */
  public static InsertPoisonPill insertPoisonPill(String partition) {
    return new InsertPoisonPill(partition);
  }

  /**
   * Crashes a broker if it is running, makes the controller fence it immediately, and starts it with its first
   * listener on a new port. The old port rejects connections.
   *
   * @param broker a node id
   * @return the line
   */
  public static Step restartAtNewAddress(int broker) {
    return new Step("restart-at-new-address", broker);
  }

  /**
   * Starts a new broker with an empty disk. As in Kafka, no existing partition moves to it.
   *
   * @param broker a node id
   * @return the line
   */
  public static AddBroker addBroker(int broker) {
    return new AddBroker(broker);
  }

  /**
   * Crashes a broker if it is running, and replaces its disk with an empty one. The broker stays down until it is
   * started.
   *
   * @param broker a node id
   * @return the line
   */
  public static Step replaceDisk(int broker) {
    return new Step("replace-disk", broker);
  }

  /**
   * Gives a partition's next record this offset. An empty log starts at the offset, and any other log gets a gap, as
   * after compaction.
   *
   * @param partition a partition, such as t-0
   * @param offset a non-negative integer
   * @return the line
   */
  public static Step skipOffsets(String partition, long offset) {
    return new Step("skip-offsets", partition, offset);
  }

  /**
   * Crashes every broker. Healing the fault starts them again.
   *
   * @return the line
   */
  public static BrokersDown brokersDown() {
    return new BrokersDown();
  }

  /**
   * Holds every request of a client until the fault is healed. The brokers still accept connections, and keep
   * replicating.
   *
   * @return the line
   */
  public static BrokersUnresponsive brokersUnresponsive() {
    return new BrokersUnresponsive();
  }

  /**
   * Rejects the Produce requests with acks=all for a topic with NOT_ENOUGH_REPLICAS until the fault is healed, as a
   * leader does whose ISR is smaller than min.insync.replicas.
   *
   * @param topic a name
   * @return the line
   */
  public static NotEnoughReplicas notEnoughReplicas(String topic) {
    return new NotEnoughReplicas(topic);
  }

  /**
   * Closes the clients' connections, and rejects their SASL authentication with SASL_AUTHENTICATION_FAILED until the
   * fault is healed. It fires at each authentication.
   *
   * @return the line
   */
  public static ExpireCredentials expireCredentials() {
    return new ExpireCredentials();
  }

  /**
   * Leaves a partition without a leader until the fault is healed, although its brokers keep running. The controller
   * then elects one from the ISR.
   *
   * @param partition a partition, such as t-0
   * @return the line
   */
  public static RemoveLeader removeLeader(String partition) {
    return new RemoveLeader(partition);
  }

  /**
   * Withholds all metadata changes from a broker until the fault is healed. The broker stays unfenced, and serves and
   * acts on the metadata that it has. The fault fires at the next change.
   *
   * @param broker a node id
   * @return the line
   */
  public static StaleMetadata staleMetadata(int broker) {
    return new StaleMetadata(broker);
  }

  /**
   * Makes a broker support an API only up to a version, until the fault is healed. It closes its clients'
   * connections, advertises the limit, and disconnects a client that exceeds it. The clients of a scenario use fixed
   * versions.
   *
   * @param broker a node id
   * @param api a string
   * @param version a non-negative integer
   * @return the line
   */
  public static LimitApiVersion limitApiVersion(int broker, String api, long version) {
    return new LimitApiVersion(broker, api, version);
  }

  /**
   * Restarts each broker gracefully, and waits until all replicas are in sync before the next.
   *
   * @return the line
   */
  public static Step rollingRestart() {
    return new Step("rolling-restart");
  }

  /**
   * Deletes a topic, and creates it again with the same replicas and configuration. It has a new topic id, no records
   * and no committed offsets.
   *
   * @param topic a name
   * @return the line
   */
  public static Step recreateTopic(String topic) {
    return new Step("recreate-topic", topic);
  }

  /**
   * Starts nodes that are down, with the data left on their disks.
   *
   * @param node a node id
   * @return the line
   */
  public static Step start(int... node) {
    return new Step("start", (Object) node);
  }

  /**
   * Shuts nodes down gracefully and waits until they have stopped. A broker first hands over its leaderships
   * (controlled shutdown).
   *
   * @param node a node id
   * @return the line
   */
  public static Step stop(int... node) {
    return new Step("stop", (Object) node);
  }

  /**
   * Starts a graceful shutdown like {@code stop}, but does not wait for it to finish.
   *
   * @param node a node id
   * @return the line
   */
  public static Step beginStop(int... node) {
    return new Step("begin-stop", (Object) node);
  }

  /**
   * Shuts nodes down gracefully and starts them again.
   *
   * @param node a node id
   * @return the line
   */
  public static Step restart(int... node) {
    return new Step("restart", (Object) node);
  }

  /**
   * Kills the processes of nodes. Data that they have written survives.
   *
   * @param node a node id
   * @return the line
   */
  public static Step crash(int... node) {
    return new Step("crash", (Object) node);
  }

  /**
   * Simulates a power failure on nodes. Flushed data survives. Use {@code survives} to choose which unflushed data
   * survives; by default it is a random part, determined by the seed.
   *
   * @param node a node id
   * @return the line
   */
  public static PowerLoss powerLoss(int... node) {
    return new PowerLoss((Object) node);
  }

  /**
   * Suspends the processes of nodes, like SIGSTOP. Their connections stay open, but they do nothing until {@code
   * resume}. Use it to create zombies.
   *
   * @param node a node id
   * @return the line
   */
  public static Step pause(int... node) {
    return new Step("pause", (Object) node);
  }

  /**
   * Resumes paused nodes. They then receive everything that was queued for them.
   *
   * @param node a node id
   * @return the line
   */
  public static Step resume(int... node) {
    return new Step("resume", (Object) node);
  }

  /**
   * Makes the controller fence a broker and ignore its heartbeats until the fault is healed.
   *
   * @param broker a node id
   * @return the line
   */
  public static Fence fence(int broker) {
    return new Fence(broker);
  }

  /**
   * Expires a broker's session once. The controller fences the broker, and its next heartbeat can unfence it.
   *
   * @param broker a node id
   * @return the line
   */
  public static Step expireSession(int broker) {
    return new Step("expire-session", broker);
  }

  /**
   * Makes a broker present an invalid TLS certificate to new client connections until the fault is healed: {@code
   * unknown-authority} (an untrusted CA) or {@code other-host} (a hostname mismatch). Requires a running cluster with
   * certificates generated by klamm ({@code klamm serve --secure ssl}), because the clients in a scenario file do not
   * use TLS.
   *
   * @param broker a node id
   * @param what a string
   * @return the line
   */
  public static WrongCertificate wrongCertificate(int broker, String what) {
    return new WrongCertificate(broker, what);
  }

  /**
   * Slows a node down until the fault is healed.
   *
   * @param node a node id
   * @return the line
   */
  public static Slow slow(int node) {
    return new Slow(node);
  }

  /**
   * Skews a node's wall clock until the fault is healed.
   *
   * @param node a node id
   * @return the line
   */
  public static Skew skew(int node) {
    return new Skew(node);
  }

  /**
   * Moves a node's monotonic clock forward, as if its machine had been suspended.
   *
   * @param node a node id
   * @return the line
   */
  public static ClockJump clockJump(int node) {
    return new ClockJump(node);
  }

  /**
   * Makes a node's clocks run fast or slow until the fault is healed.
   *
   * @param node a node id
   * @return the line
   */
  public static Drift drift(int node) {
    return new Drift(node);
  }

  /**
   * Permanently sets the latency of the link between two nodes.
   *
   * @param from a node id
   * @param to a node id
   * @return the line
   */
  public static Link link(int from, int to) {
    return new Link(from, to);
  }

  /**
   * Blocks messages between the first peer and each of the others, without closing their connections or notifying
   * either side. A peer is a node id, {@code clients} or {@code anyone}.
   *
   * @param from a node id, clients or anyone
   * @param to a node id, clients or anyone
   * @return the line
   */
  public static Cut cut(int from, int... to) {
    return new Cut(from, to);
  }

  /**
   * Blocks messages between the first peer and each of the others, without closing their connections or notifying
   * either side. A peer is a node id, {@code clients} or {@code anyone}.
   *
   * @param from a node id, clients or anyone
   * @param to a node id, clients or anyone
   * @return the line
   */
  public static Cut cut(String from, String... to) {
    return new Cut(Values.node(from), Values.nodes(to));
  }

  /**
   * Creates a network partition that blocks all messages between the given groups of nodes.
   *
   * @param group node ids, such as "1,2,3", or none
   * @return the line
   */
  public static PartitionNetwork partitionNetwork(String... group) {
    return new PartitionNetwork(Values.nodes(group));
  }

  /**
   * Slows a link down until the fault is healed. Specify exactly one of {@code latency}, {@code jitter} and {@code
   * bytes-per-second}.
   *
   * @param from a node id, clients or anyone
   * @param to a node id, clients or anyone
   * @return the line
   */
  public static DelayLink delayLink(int from, int to) {
    return new DelayLink(from, to);
  }

  /**
   * Slows a link down until the fault is healed. Specify exactly one of {@code latency}, {@code jitter} and {@code
   * bytes-per-second}.
   *
   * @param from a node id, clients or anyone
   * @param to a node id, clients or anyone
   * @return the line
   */
  public static DelayLink delayLink(String from, String to) {
    return new DelayLink(Values.node(from), Values.node(to));
  }

  /**
   * Resets all connections between two peers once. Both sides see the disconnect.
   *
   * @param from a node id, clients or anyone
   * @param to a node id, clients or anyone
   * @return the line
   */
  public static ResetConnections resetConnections(int from, int to) {
    return new ResetConnections(from, to);
  }

  /**
   * Resets all connections between two peers once. Both sides see the disconnect.
   *
   * @param from a node id, clients or anyone
   * @param to a node id, clients or anyone
   * @return the line
   */
  public static ResetConnections resetConnections(String from, String to) {
    return new ResetConnections(Values.node(from), Values.node(to));
  }

  /**
   * Holds the replica fetches that these brokers send to leaders until {@code release-fetches}. A fetch that has
   * already reached the leader still gets its response, so advance one second first. Heartbeats and metadata fetches
   * are not affected.
   *
   * @param follower a node id
   * @return the line
   */
  public static HoldFetches holdFetches(int... follower) {
    return new HoldFetches((Object) follower);
  }

  /**
   * Releases the held fetches of these brokers, or of all brokers if none are given.
   *
   * @param follower a node id
   * @return the line
   */
  public static Step releaseFetches(int... follower) {
    return new Step("release-fetches", (Object) follower);
  }

  /**
   * Injects a fault into the requests that match every given filter. Specify exactly one action: {@code do}, {@code
   * error}, {@code error-after}, {@code delay}, {@code delay-response}, {@code truncate-response}, {@code
   * corrupt-response} or {@code throttle}. Name the API as Kafka does, such as Produce, Fetch or AlterPartition, or
   * omit it to match all APIs.
   *
   * @return the line
   */
  public static Fault fault() {
    return new Fault();
  }

  /**
   * Injects a fault into the requests that match every given filter. Specify exactly one action: {@code do}, {@code
   * error}, {@code error-after}, {@code delay}, {@code delay-response}, {@code truncate-response}, {@code
   * corrupt-response} or {@code throttle}. Name the API as Kafka does, such as Produce, Fetch or AlterPartition, or
   * omit it to match all APIs.
   *
   * @param api a string
   * @return the line
   */
  public static Fault fault(String api) {
    return new Fault(api);
  }

  /**
   * Injects a disk fault on a node until it is healed. Specify exactly one of {@code full}, {@code error}, {@code
   * slow}, {@code lost}, {@code rot} and {@code capacity}.
   *
   * @param node a node id
   * @return the line
   */
  public static Disk disk(int node) {
    return new Disk(node);
  }

  /**
   * Crashes a partition's leader, makes the controller fence it immediately, and waits until another replica has
   * taken over. Fails without a crash if the partition has no leader or no running replica can take over.
   *
   * @param partition a partition, such as t-0
   * @return the line
   */
  public static Step failOver(String partition) {
    return new Step("fail-over", partition);
  }

  /**
   * Makes the controller immediately move a partition's leadership to another in-sync replica.
   *
   * @param partition a partition, such as t-0
   * @param to a node id
   * @return the line
   */
  public static Step moveLeader(String partition, int to) {
    return new Step("move-leader", partition, to);
  }

  /**
   * Freezes a partition's ISR until the fault is healed. The leader's ISR change requests do not reach the
   * controller.
   *
   * @param partition a partition, such as t-0
   * @return the line
   */
  public static HoldIsr holdIsr(String partition) {
    return new HoldIsr(partition);
  }

  /**
   * Makes the controller set a partition's ISR, regardless of which records the replicas have.
   *
   * @param partition a partition, such as t-0
   * @param isr node ids, such as "1,2,3", or none
   * @return the line
   */
  public static Step setIsr(String partition, String isr) {
    return new Step("set-isr", partition, Values.node(isr));
  }

  /**
   * Rolls a new log segment on every replica of a partition, unless the active segment is empty.
   *
   * @param partition a partition, such as t-0
   * @return the line
   */
  public static Step roll(String partition) {
    return new Step("roll", partition);
  }

  /**
   * Immediately deletes the data that is eligible under the retention settings, on every replica of a partition.
   *
   * @param partition a partition, such as t-0
   * @return the line
   */
  public static Step applyRetention(String partition) {
    return new Step("apply-retention", partition);
  }

  /**
   * Compacts every replica of a partition, except for the active segment, regardless of the dirty ratio. The topic
   * must be compacted.
   *
   * @param partition a partition, such as t-0
   * @return the line
   */
  public static Compact compact(String partition) {
    return new Compact(partition);
  }

  /**
   * Makes the controller immediately move a group's coordinator to another broker.
   *
   * @param group a string
   * @param to a node id
   * @return the line
   */
  public static Step moveCoordinator(String group, int to) {
    return new Step("move-coordinator", group, to);
  }

  /**
   * Starts a new controller. It follows the metadata log until a client adds it as a voter.
   *
   * @param controller a node id
   * @return the line
   */
  public static Step addController(int controller) {
    return new Step("add-controller", controller);
  }

  /**
   * Makes a group's coordinator start a rebalance.
   *
   * @param group a string
   * @return the line
   */
  public static Step forceRebalance(String group) {
    return new Step("force-rebalance", group);
  }

  /**
   * Makes a group's coordinator expire a member's session. Identify the member by its member id or its client.id.
   *
   * @param group a string
   * @param member a string
   * @return the line
   */
  public static Step expireMember(String group, String member) {
    return new Step("expire-member", group, member);
  }

  /**
   * Suspends a node at a named point in its processing until {@code heal}. The points are: after_append_before_ack,
   * after_hw_advance_before_purgatory, alterpartition_inflight, alterpartition_response_inflight,
   * between_truncate_and_fetch, follower_fetch_response_inflight, coordinator_loading,
   * after_metadata_append_before_replication.
   *
   * @param name a name
   * @param point a string
   * @return the line
   */
  public static Breakpoint breakpoint(String name, String point) {
    return new Breakpoint(name, point);
  }

  /**
   * Waits until a named fault or breakpoint has fired.
   *
   * @param fault a name
   * @return the line
   */
  public static AwaitFired awaitFired(String fault) {
    return new AwaitFired(fault);
  }

  /**
   * Heals the named faults, or all faults if none are given, and releases anything that they hold.
   *
   * @param fault a name
   * @return the line
   */
  public static Step heal(String... fault) {
    return new Step("heal", (Object) fault);
  }

  /**
   * Applies one action ({@code down}, {@code delay} or {@code status}) to matching requests to the Schema Registry,
   * until the fault is healed or has reached its count. Requires a running cluster with a registry ({@code klamm
   * serve --schema-registry 0}), because the clients in a scenario file do not use one.
   *
   * @return the line
   */
  public static SchemaRegistryFault schemaRegistryFault() {
    return new SchemaRegistryFault();
  }

  /** A {@code producer} line, with methods to set its options. */
  public static final class Producer extends Step {
    private Producer(Object... args) {
      super("producer", args);
    }

    /**
     * {@code acks} (default: all).
     *
     * @param value 0, 1 or all
     * @return this line
     */
    public Producer acks(String value) {
      put("acks", Values.node(value));
      return this;
    }

    /**
     * {@code enable.idempotence} (default: true with acks=all, otherwise false).
     *
     * @param value true or false
     * @return this line
     */
    public Producer idempotence(boolean value) {
      put("idempotence", value);
      return this;
    }

    /**
     * The number of retries after a retriable error (default: 0); if it is set, it also limits the retries of a
     * transaction step after request timeouts.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Producer retries(long value) {
      put("retries", value);
      return this;
    }

    /**
     * {@code retry.backoff.ms} (default: 100ms).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Producer retryBackoff(String value) {
      put("retry-backoff", value);
      return this;
    }

    /**
     * {@code retry.backoff.ms} (default: 100ms).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Producer retryBackoff(Duration value) {
      put("retry-backoff", Values.time(value));
      return this;
    }

    /**
     * {@code request.timeout.ms} (default: 30s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Producer requestTimeout(String value) {
      put("request-timeout", value);
      return this;
    }

    /**
     * {@code request.timeout.ms} (default: 30s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Producer requestTimeout(Duration value) {
      put("request-timeout", Values.time(value));
      return this;
    }

    /**
     * {@code delivery.timeout.ms} (default: 2m).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Producer deliveryTimeout(String value) {
      put("delivery-timeout", value);
      return this;
    }

    /**
     * {@code delivery.timeout.ms} (default: 2m).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Producer deliveryTimeout(Duration value) {
      put("delivery-timeout", Values.time(value));
      return this;
    }

    /**
     * {@code transactional.id}, which makes the producer transactional.
     *
     * @param value a string
     * @return this line
     */
    public Producer transactionalId(String value) {
      put("transactional-id", value);
      return this;
    }

    /**
     * {@code transaction.timeout.ms} (default: 1m).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Producer transactionTimeout(String value) {
      put("transaction-timeout", value);
      return this;
    }

    /**
     * {@code transaction.timeout.ms} (default: 1m).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Producer transactionTimeout(Duration value) {
      put("transaction-timeout", Values.time(value));
      return this;
    }

    /**
     * The transaction protocol: 2 (KIP-890), or 1 as in clients before 4.0 (default: 2 for Kafka 4.0 and later,
     * otherwise 1).
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Producer transactionVersion(long value) {
      put("transaction-version", value);
      return this;
    }

    /**
     * Authenticate as this user with SASL (default: connect without authentication).
     *
     * @param value a string
     * @return this line
     */
    public Producer user(String value) {
      put("user", value);
      return this;
    }

    /**
     * The password (default: the user's password at this point of the scenario).
     *
     * @param value a string
     * @return this line
     */
    public Producer password(String value) {
      put("password", value);
      return this;
    }

    /**
     * {@code sasl.mechanism}: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512 (default: SCRAM-SHA-256).
     *
     * @param value a string
     * @return this line
     */
    public Producer mechanism(String value) {
      put("mechanism", value);
      return this;
    }

    /**
     * Re-authenticate before the session expires, as clients do since Kafka 2.2 (default: true).
     *
     * @param value true or false
     * @return this line
     */
    public Producer renews(boolean value) {
      put("renews", value);
      return this;
    }

    /**
     * Behave like the Java producer: retry until the delivery timeout, double the backoff up to 1s, cache leaders for
     * 5m or until a request fails, and keep at most 5 requests per partition in flight (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public Producer javaDefaults(boolean value) {
      put("java-defaults", value);
      return this;
    }
  }

  /** A {@code consumer} line, with methods to set its options. */
  public static final class Consumer extends Step {
    private Consumer(Object... args) {
      super("consumer", args);
    }

    /**
     * {@code isolation.level}: read_uncommitted or read_committed (default: read_uncommitted).
     *
     * @param value a string
     * @return this line
     */
    public Consumer isolation(String value) {
      put("isolation", value);
      return this;
    }

    /**
     * {@code client.rack}.
     *
     * @param value a string
     * @return this line
     */
    public Consumer rack(String value) {
      put("rack", value);
      return this;
    }

    /**
     * {@code auto.offset.reset}: latest, earliest or none (default: latest).
     *
     * @param value a string
     * @return this line
     */
    public Consumer reset(String value) {
      put("reset", value);
      return this;
    }

    /**
     * {@code group.id}.
     *
     * @param value a string
     * @return this line
     */
    public Consumer group(String value) {
      put("group", value);
      return this;
    }

    /**
     * {@code group.instance.id}.
     *
     * @param value a string
     * @return this line
     */
    public Consumer instance(String value) {
      put("instance", value);
      return this;
    }

    /**
     * {@code group.protocol}: classic or consumer (default: classic).
     *
     * @param value a string
     * @return this line
     */
    public Consumer protocol(String value) {
      put("protocol", value);
      return this;
    }

    /**
     * {@code session.timeout.ms} (default: 45s); with protocol=consumer, the broker sets it.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Consumer sessionTimeout(String value) {
      put("session-timeout", value);
      return this;
    }

    /**
     * {@code session.timeout.ms} (default: 45s); with protocol=consumer, the broker sets it.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Consumer sessionTimeout(Duration value) {
      put("session-timeout", Values.time(value));
      return this;
    }

    /**
     * {@code heartbeat.interval.ms} (default: 3s); with protocol=consumer, the broker sets it.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Consumer heartbeat(String value) {
      put("heartbeat", value);
      return this;
    }

    /**
     * {@code heartbeat.interval.ms} (default: 3s); with protocol=consumer, the broker sets it.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Consumer heartbeat(Duration value) {
      put("heartbeat", Values.time(value));
      return this;
    }

    /**
     * {@code max.poll.interval.ms} (default: 5m).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Consumer maxPollInterval(String value) {
      put("max-poll-interval", value);
      return this;
    }

    /**
     * {@code max.poll.interval.ms} (default: 5m).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Consumer maxPollInterval(Duration value) {
      put("max-poll-interval", Values.time(value));
      return this;
    }

    /**
     * The assignor: range (default) or cooperative-sticky; with protocol=consumer, {@code group.remote.assignor}:
     * uniform (default) or range.
     *
     * @param value a string
     * @return this line
     */
    public Consumer assignor(String value) {
      put("assignor", value);
      return this;
    }

    /**
     * {@code request.timeout.ms} (default: 30s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Consumer requestTimeout(String value) {
      put("request-timeout", value);
      return this;
    }

    /**
     * {@code request.timeout.ms} (default: 30s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Consumer requestTimeout(Duration value) {
      put("request-timeout", Values.time(value));
      return this;
    }

    /**
     * Authenticate as this user with SASL (default: connect without authentication).
     *
     * @param value a string
     * @return this line
     */
    public Consumer user(String value) {
      put("user", value);
      return this;
    }

    /**
     * The password (default: the user's password at this point of the scenario).
     *
     * @param value a string
     * @return this line
     */
    public Consumer password(String value) {
      put("password", value);
      return this;
    }

    /**
     * {@code sasl.mechanism}: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512 (default: SCRAM-SHA-256).
     *
     * @param value a string
     * @return this line
     */
    public Consumer mechanism(String value) {
      put("mechanism", value);
      return this;
    }

    /**
     * Re-authenticate before the session expires, as clients do since Kafka 2.2 (default: true).
     *
     * @param value true or false
     * @return this line
     */
    public Consumer renews(boolean value) {
      put("renews", value);
      return this;
    }

    /**
     * {@code metadata.max.age.ms} (default: 5m).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Consumer metadataMaxAge(String value) {
      put("metadata-max-age", value);
      return this;
    }

    /**
     * {@code metadata.max.age.ms} (default: 5m).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Consumer metadataMaxAge(Duration value) {
      put("metadata-max-age", Values.time(value));
      return this;
    }
  }

  /** A {@code alter-user} line, with methods to set its options. */
  public static final class AlterUser extends Step {
    private AlterUser(Object... args) {
      super("alter-user", args);
    }

    /**
     * The new password (required); it is hidden in reports.
     *
     * @param value a string
     * @return this line
     */
    public AlterUser password(String value) {
      put("password", value);
      return this;
    }

    /**
     * The expected error (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public AlterUser error(String value) {
      put("error", value);
      return this;
    }
  }

  /** A {@code delete-user} line, with methods to set its options. */
  public static final class DeleteUser extends Step {
    private DeleteUser(Object... args) {
      super("delete-user", args);
    }

    /**
     * The expected error (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public DeleteUser error(String value) {
      put("error", value);
      return this;
    }
  }

  /** A {@code create-acl} line, with methods to set its options. */
  public static final class CreateAcl extends Step {
    private CreateAcl(Object... args) {
      super("create-acl", args);
    }

    /**
     * Apply to this topic, or "*" for all topics.
     *
     * @param value a string
     * @return this line
     */
    public CreateAcl topic(String value) {
      put("topic", value);
      return this;
    }

    /**
     * Apply to this group.
     *
     * @param value a string
     * @return this line
     */
    public CreateAcl group(String value) {
      put("group", value);
      return this;
    }

    /**
     * Apply to this transactional id.
     *
     * @param value a string
     * @return this line
     */
    public CreateAcl transactionalId(String value) {
      put("transactional-id", value);
      return this;
    }

    /**
     * Apply to the cluster resource.
     *
     * @param value true or false
     * @return this line
     */
    public CreateAcl cluster(boolean value) {
      put("cluster", value);
      return this;
    }

    /**
     * Match all resources whose names start with the given name (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public CreateAcl prefixed(boolean value) {
      put("prefixed", value);
      return this;
    }

    /**
     * Apply only to clients from this address or network (default: any host).
     *
     * @param value a string
     * @return this line
     */
    public CreateAcl host(String value) {
      put("host", value);
      return this;
    }

    /**
     * The expected error (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public CreateAcl error(String value) {
      put("error", value);
      return this;
    }
  }

  /** A {@code delete-acl} line, with methods to set its options. */
  public static final class DeleteAcl extends Step {
    private DeleteAcl(Object... args) {
      super("delete-acl", args);
    }

    /**
     * Apply to this topic, or "*" for all topics.
     *
     * @param value a string
     * @return this line
     */
    public DeleteAcl topic(String value) {
      put("topic", value);
      return this;
    }

    /**
     * Apply to this group.
     *
     * @param value a string
     * @return this line
     */
    public DeleteAcl group(String value) {
      put("group", value);
      return this;
    }

    /**
     * Apply to this transactional id.
     *
     * @param value a string
     * @return this line
     */
    public DeleteAcl transactionalId(String value) {
      put("transactional-id", value);
      return this;
    }

    /**
     * Apply to the cluster resource.
     *
     * @param value true or false
     * @return this line
     */
    public DeleteAcl cluster(boolean value) {
      put("cluster", value);
      return this;
    }

    /**
     * Match all resources whose names start with the given name (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public DeleteAcl prefixed(boolean value) {
      put("prefixed", value);
      return this;
    }

    /**
     * Apply only to clients from this address or network (default: any host).
     *
     * @param value a string
     * @return this line
     */
    public DeleteAcl host(String value) {
      put("host", value);
      return this;
    }

    /**
     * The expected error (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public DeleteAcl error(String value) {
      put("error", value);
      return this;
    }
  }

  /** A {@code send} line, with methods to set its options. */
  public static final class Send extends Step {
    private Send(Object... args) {
      super("send", args);
    }

    /**
     * The partition; optional if the scenario has only one.
     *
     * @param value a partition, such as t-0
     * @return this line
     */
    public Send to(String value) {
      put("to", value);
      return this;
    }

    /**
     * Send this many generated records, named with {@code prefix} and numbered from 0.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Send count(long value) {
      put("count", value);
      return this;
    }

    /**
     * With {@code count}: the prefix of the record names (default: r).
     *
     * @param value a name
     * @return this line
     */
    public Send prefix(String value) {
      put("prefix", value);
      return this;
    }

    /**
     * Override the producer's {@code acks}.
     *
     * @param value 0, 1 or all
     * @return this line
     */
    public Send acks(String value) {
      put("acks", Values.node(value));
      return this;
    }

    /**
     * Send to this broker even if it is not the leader, to simulate stale metadata.
     *
     * @param value a node id
     * @return this line
     */
    public Send broker(int value) {
      put("broker", value);
      return this;
    }

    /**
     * Send all records in one batch (default: false, one batch per record).
     *
     * @param value true or false
     * @return this line
     */
    public Send batch(boolean value) {
      put("batch", value);
      return this;
    }

    /**
     * The key of the records; without {@code to}, it selects the partition as in Kafka's producer.
     *
     * @param value a string
     * @return this line
     */
    public Send key(String value) {
      put("key", value);
      return this;
    }

    /**
     * Set the record timestamps this far in the past (default: 0s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Send age(String value) {
      put("age", value);
      return this;
    }

    /**
     * Set the record timestamps this far in the past (default: 0s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Send age(Duration value) {
      put("age", Values.time(value));
      return this;
    }

    /**
     * Set the record timestamps this far in the future (default: 0s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Send ahead(String value) {
      put("ahead", value);
      return this;
    }

    /**
     * Set the record timestamps this far in the future (default: 0s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Send ahead(Duration value) {
      put("ahead", Values.time(value));
      return this;
    }

    /**
     * Send null values, which delete the key (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public Send tombstone(boolean value) {
      put("tombstone", value);
      return this;
    }

    /**
     * Use this sequence number for the first record, without changing the producer's own sequence.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Send sequence(long value) {
      put("sequence", value);
      return this;
    }

    /**
     * Send this producer epoch instead of the producer's own.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Send producerEpoch(long value) {
      put("producer-epoch", value);
      return this;
    }

    /**
     * Pad each record with a header, so that its value and the padding have this many bytes.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Send size(long value) {
      put("size", value);
      return this;
    }
  }

  /** A {@code produce} line, with methods to set its options. */
  public static final class Produce extends Step {
    private Produce(Object... args) {
      super("produce", args);
    }

    /**
     * The partition; optional if the scenario has only one.
     *
     * @param value a partition, such as t-0
     * @return this line
     */
    public Produce to(String value) {
      put("to", value);
      return this;
    }

    /**
     * Send this many generated records, named with {@code prefix} and numbered from 0.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Produce count(long value) {
      put("count", value);
      return this;
    }

    /**
     * With {@code count}: the prefix of the record names (default: r).
     *
     * @param value a name
     * @return this line
     */
    public Produce prefix(String value) {
      put("prefix", value);
      return this;
    }

    /**
     * Override the producer's {@code acks}.
     *
     * @param value 0, 1 or all
     * @return this line
     */
    public Produce acks(String value) {
      put("acks", Values.node(value));
      return this;
    }

    /**
     * Send to this broker even if it is not the leader, to simulate stale metadata.
     *
     * @param value a node id
     * @return this line
     */
    public Produce broker(int value) {
      put("broker", value);
      return this;
    }

    /**
     * Send all records in one batch (default: false, one batch per record).
     *
     * @param value true or false
     * @return this line
     */
    public Produce batch(boolean value) {
      put("batch", value);
      return this;
    }

    /**
     * The key of the records; without {@code to}, it selects the partition as in Kafka's producer.
     *
     * @param value a string
     * @return this line
     */
    public Produce key(String value) {
      put("key", value);
      return this;
    }

    /**
     * Set the record timestamps this far in the past (default: 0s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Produce age(String value) {
      put("age", value);
      return this;
    }

    /**
     * Set the record timestamps this far in the past (default: 0s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Produce age(Duration value) {
      put("age", Values.time(value));
      return this;
    }

    /**
     * Set the record timestamps this far in the future (default: 0s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Produce ahead(String value) {
      put("ahead", value);
      return this;
    }

    /**
     * Set the record timestamps this far in the future (default: 0s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Produce ahead(Duration value) {
      put("ahead", Values.time(value));
      return this;
    }

    /**
     * Send null values, which delete the key (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public Produce tombstone(boolean value) {
      put("tombstone", value);
      return this;
    }

    /**
     * Use this sequence number for the first record, without changing the producer's own sequence.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Produce sequence(long value) {
      put("sequence", value);
      return this;
    }

    /**
     * Send this producer epoch instead of the producer's own.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Produce producerEpoch(long value) {
      put("producer-epoch", value);
      return this;
    }

    /**
     * The expected error for every record (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public Produce error(String value) {
      put("error", value);
      return this;
    }

    /**
     * The expected offset of the first record.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Produce offset(long value) {
      put("offset", value);
      return this;
    }

    /**
     * The maximum time to wait for the results (default: the producer's delivery timeout).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Produce within(String value) {
      put("within", value);
      return this;
    }

    /**
     * The maximum time to wait for the results (default: the producer's delivery timeout).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Produce within(Duration value) {
      put("within", Values.time(value));
      return this;
    }

    /**
     * Pad each record with a header, so that its value and the padding have this many bytes.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Produce size(long value) {
      put("size", value);
      return this;
    }
  }

  /** A {@code await} line, with methods to set its options. */
  public static final class Await extends Step {
    private Await(Object... args) {
      super("await", args);
    }

    /**
     * The expected error for every record (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public Await error(String value) {
      put("error", value);
      return this;
    }

    /**
     * The expected offset of the first record.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Await offset(long value) {
      put("offset", value);
      return this;
    }

    /**
     * The maximum time to wait (default: the producer's delivery timeout).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Await within(String value) {
      put("within", value);
      return this;
    }

    /**
     * The maximum time to wait (default: the producer's delivery timeout).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Await within(Duration value) {
      put("within", Values.time(value));
      return this;
    }
  }

  /** A {@code transaction} line, with methods to set its options. */
  public static final class Transaction extends Step {
    private Transaction(Object... args) {
      super("transaction", args);
    }

    /**
     * The expected error (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public Transaction error(String value) {
      put("error", value);
      return this;
    }

    /**
     * Retry after a retriable error (default: true).
     *
     * @param value true or false
     * @return this line
     */
    public Transaction retry(boolean value) {
      put("retry", value);
      return this;
    }

    /**
     * Wait for the result; if false, only send the request (default: true).
     *
     * @param value true or false
     * @return this line
     */
    public Transaction wait(boolean value) {
      put("wait", value);
      return this;
    }

    /**
     * The maximum time to wait (default: 60s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Transaction within(String value) {
      put("within", value);
      return this;
    }

    /**
     * The maximum time to wait (default: 60s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Transaction within(Duration value) {
      put("within", Values.time(value));
      return this;
    }

    /**
     * Send this producer epoch instead of the producer's own.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Transaction producerEpoch(long value) {
      put("producer-epoch", value);
      return this;
    }
  }

  /** A {@code send-offset} line, with methods to set its options. */
  public static final class SendOffset extends Step {
    private SendOffset(Object... args) {
      super("send-offset", args);
    }

    /**
     * {@code group.id} (required).
     *
     * @param value a string
     * @return this line
     */
    public SendOffset group(String value) {
      put("group", value);
      return this;
    }

    /**
     * The offset to commit, which is the next offset to read (required).
     *
     * @param value a non-negative integer
     * @return this line
     */
    public SendOffset offset(long value) {
      put("offset", value);
      return this;
    }

    /**
     * Use the generation, member id and instance id of this consumer ({@code groupMetadata}).
     *
     * @param value a name
     * @return this line
     */
    public SendOffset as(String value) {
      put("as", value);
      return this;
    }

    /**
     * The generation or member epoch of the member that consumed the records (default: -1).
     *
     * @param value an integer
     * @return this line
     */
    public SendOffset generation(long value) {
      put("generation", value);
      return this;
    }

    /**
     * The id of the member that consumed the records.
     *
     * @param value a string
     * @return this line
     */
    public SendOffset member(String value) {
      put("member", value);
      return this;
    }

    /**
     * The expected error (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public SendOffset error(String value) {
      put("error", value);
      return this;
    }

    /**
     * Retry after a retriable error (default: true).
     *
     * @param value true or false
     * @return this line
     */
    public SendOffset retry(boolean value) {
      put("retry", value);
      return this;
    }

    /**
     * The maximum time to wait (default: 60s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public SendOffset within(String value) {
      put("within", value);
      return this;
    }

    /**
     * The maximum time to wait (default: 60s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public SendOffset within(Duration value) {
      put("within", Values.time(value));
      return this;
    }
  }

  /** A {@code write-epoch} line, with methods to set its options. */
  public static final class WriteEpoch extends Step {
    private WriteEpoch(Object... args) {
      super("write-epoch", args);
    }

    /**
     * The expected error (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public WriteEpoch error(String value) {
      put("error", value);
      return this;
    }
  }

  /** A {@code consume} line, with methods to set its options. */
  public static final class Consume extends Step {
    private Consume(Object... args) {
      super("consume", args);
    }

    /**
     * The offset to fetch from (default: where the last {@code consume} stopped, initially 0).
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Consume from(long value) {
      put("from", value);
      return this;
    }

    /**
     * Fetch from this broker even if it is not the leader.
     *
     * @param value a node id
     * @return this line
     */
    public Consume broker(int value) {
      put("broker", value);
      return this;
    }

    /**
     * The current leader epoch to send in the request.
     *
     * @param value an integer
     * @return this line
     */
    public Consume epoch(long value) {
      put("epoch", value);
      return this;
    }

    /**
     * The epoch of the last fetched record; if the log diverges, the result is DIVERGING_EPOCH with the end offset of
     * that epoch.
     *
     * @param value an integer
     * @return this line
     */
    public Consume lastEpoch(long value) {
      put("last-epoch", value);
      return this;
    }

    /**
     * The maximum time that the broker waits for records (default: 0s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Consume maxWait(String value) {
      put("max-wait", value);
      return this;
    }

    /**
     * The maximum time that the broker waits for records (default: 0s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Consume maxWait(Duration value) {
      put("max-wait", Values.time(value));
      return this;
    }

    /**
     * Wait for the read to finish; if false, check the result later with {@code consumed} (default: true).
     *
     * @param value true or false
     * @return this line
     */
    public Consume wait(boolean value) {
      put("wait", value);
      return this;
    }

    /**
     * Repeat the read in the background at this interval, at least 10ms, until the consumer's next {@code consume}.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Consume every(String value) {
      put("every", value);
      return this;
    }

    /**
     * Repeat the read in the background at this interval, at least 10ms, until the consumer's next {@code consume}.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Consume every(Duration value) {
      put("every", Values.time(value));
      return this;
    }

    /**
     * The expected error (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public Consume error(String value) {
      put("error", value);
      return this;
    }
  }

  /** A {@code list-offsets} line, with methods to set its options. */
  public static final class ListOffsets extends Step {
    private ListOffsets(Object... args) {
      super("list-offsets", args);
    }

    /**
     * The offset to look up: the earliest, the latest, that of the record with the largest timestamp, or that of the
     * first record no older than a duration (default: latest).
     *
     * @param value earliest, latest, max-timestamp, or an age, such as 30s
     * @return this line
     */
    public ListOffsets time(String value) {
      put("time", value);
      return this;
    }

    /**
     * The expected offset; -1 if no record matches.
     *
     * @param value an integer
     * @return this line
     */
    public ListOffsets offset(long value) {
      put("offset", value);
      return this;
    }

    /**
     * Send to this broker even if it is not the leader.
     *
     * @param value a node id
     * @return this line
     */
    public ListOffsets broker(int value) {
      put("broker", value);
      return this;
    }

    /**
     * The current leader epoch to send in the request.
     *
     * @param value an integer
     * @return this line
     */
    public ListOffsets epoch(long value) {
      put("epoch", value);
      return this;
    }

    /**
     * The expected error (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public ListOffsets error(String value) {
      put("error", value);
      return this;
    }
  }

  /** A {@code settle} line, with methods to set its options. */
  public static final class Settle extends Step {
    private Settle(Object... args) {
      super("settle", args);
    }

    /**
     * The maximum time to wait (default: 60s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Settle within(String value) {
      put("within", value);
      return this;
    }

    /**
     * The maximum time to wait (default: 60s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Settle within(Duration value) {
      put("within", Values.time(value));
      return this;
    }
  }

  /** A {@code create-topic} line, with methods to set its options. */
  public static final class CreateTopic extends Step {
    private CreateTopic(Object... args) {
      super("create-topic", args);
    }

    /**
     * The number of partitions (default: 1).
     *
     * @param value a non-negative integer
     * @return this line
     */
    public CreateTopic partitions(long value) {
      put("partitions", value);
      return this;
    }

    /**
     * The number of replicas per partition, placed by the controller.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public CreateTopic replicationFactor(long value) {
      put("replication-factor", value);
      return this;
    }

    /**
     * The replicas of every partition, starting with the preferred leader.
     *
     * @param value node ids, such as "1,2,3", or none
     * @return this line
     */
    public CreateTopic replicas(String value) {
      put("replicas", Values.node(value));
      return this;
    }

    /**
     * The replicas of every partition, starting with the preferred leader.
     *
     * @param ids node ids, or no arguments for an empty list
     * @return this line
     */
    public CreateTopic replicas(int... ids) {
      put("replicas", Values.nodes(ids));
      return this;
    }

    /**
     * The CreateTopics version to use, to simulate an older client (default: 7).
     *
     * @param value a non-negative integer
     * @return this line
     */
    public CreateTopic apiVersion(long value) {
      put("api-version", value);
      return this;
    }

    /**
     * The expected error (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public CreateTopic error(String value) {
      put("error", value);
      return this;
    }

    /**
     * Wait for the result; if false, only send the request (default: true).
     *
     * @param value true or false
     * @return this line
     */
    public CreateTopic wait(boolean value) {
      put("wait", value);
      return this;
    }

    /**
     * Sets a config.
     *
     * @param key the Kafka config name
     * @param value the config value
     * @return this line
     */
    public CreateTopic config(String key, Object value) {
      put(key, value);
      return this;
    }
  }

  /** A {@code delete-topic} line, with methods to set its options. */
  public static final class DeleteTopic extends Step {
    private DeleteTopic(Object... args) {
      super("delete-topic", args);
    }

    /**
     * The expected error (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public DeleteTopic error(String value) {
      put("error", value);
      return this;
    }
  }

  /** A {@code alter-config} line, with methods to set its options. */
  public static final class AlterConfig extends Step {
    private AlterConfig(Object... args) {
      super("alter-config", args);
    }

    /**
     * Alter the configuration of this broker, if no topic is given.
     *
     * @param value a node id
     * @return this line
     */
    public AlterConfig broker(int value) {
      put("broker", value);
      return this;
    }

    /**
     * Alter the configuration of this group, which does not have to exist yet.
     *
     * @param value a string
     * @return this line
     */
    public AlterConfig group(String value) {
      put("group", value);
      return this;
    }

    /**
     * The expected error (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public AlterConfig error(String value) {
      put("error", value);
      return this;
    }

    /**
     * Sets a config.
     *
     * @param key the Kafka config name
     * @param value the config value
     * @return this line
     */
    public AlterConfig config(String key, Object value) {
      put(key, value);
      return this;
    }
  }

  /** A {@code alter-quota} line, with methods to set its options. */
  public static final class AlterQuota extends Step {
    private AlterQuota(Object... args) {
      super("alter-quota", args);
    }

    /**
     * The user, or &lt;default&gt; for every user without a specific quota.
     *
     * @param value a string
     * @return this line
     */
    public AlterQuota user(String value) {
      put("user", value);
      return this;
    }

    /**
     * The client id, which is the client's name in the scenario, or &lt;default&gt;.
     *
     * @param value a string
     * @return this line
     */
    public AlterQuota clientId(String value) {
      put("client-id", value);
      return this;
    }

    /**
     * The produce limit in bytes per second, per broker.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public AlterQuota producerByteRate(long value) {
      put("producer_byte_rate", value);
      return this;
    }

    /**
     * The fetch limit in bytes per second, per broker.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public AlterQuota consumerByteRate(long value) {
      put("consumer_byte_rate", value);
      return this;
    }

    /**
     * The limit on partitions created and deleted per second.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public AlterQuota controllerMutationRate(long value) {
      put("controller_mutation_rate", value);
      return this;
    }

    /**
     * The expected error (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public AlterQuota error(String value) {
      put("error", value);
      return this;
    }
  }

  /** A {@code add-partitions} line, with methods to set its options. */
  public static final class AddPartitions extends Step {
    private AddPartitions(Object... args) {
      super("add-partitions", args);
    }

    /**
     * The expected error (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public AddPartitions error(String value) {
      put("error", value);
      return this;
    }
  }

  /** A {@code metadata} line, with methods to set its options. */
  public static final class Metadata extends Step {
    private Metadata(Object... args) {
      super("metadata", args);
    }

    /**
     * Auto-create the topic if it does not exist (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public Metadata create(boolean value) {
      put("create", value);
      return this;
    }

    /**
     * The broker to query (default: the first that responds).
     *
     * @param value a node id
     * @return this line
     */
    public Metadata broker(int value) {
      put("broker", value);
      return this;
    }

    /**
     * The expected error: the topic's error, or else the first partition error (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public Metadata error(String value) {
      put("error", value);
      return this;
    }
  }

  /** A {@code delete-records} line, with methods to set its options. */
  public static final class DeleteRecords extends Step {
    private DeleteRecords(Object... args) {
      super("delete-records", args);
    }

    /**
     * The first offset to keep (default: the high watermark).
     *
     * @param value a non-negative integer
     * @return this line
     */
    public DeleteRecords before(long value) {
      put("before", value);
      return this;
    }

    /**
     * The expected error (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public DeleteRecords error(String value) {
      put("error", value);
      return this;
    }
  }

  /** A {@code abort-transaction} line, with methods to set its options. */
  public static final class AbortTransaction extends Step {
    private AbortTransaction(Object... args) {
      super("abort-transaction", args);
    }

    /**
     * The start offset of the transaction (default: the earliest open transaction).
     *
     * @param value a non-negative integer
     * @return this line
     */
    public AbortTransaction start(long value) {
      put("start", value);
      return this;
    }

    /**
     * The expected error, which is INVALID_TXN_STATE if no transaction is open (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public AbortTransaction error(String value) {
      put("error", value);
      return this;
    }
  }

  /** A {@code elect} line, with methods to set its options. */
  public static final class Elect extends Step {
    private Elect(Object... args) {
      super("elect", args);
    }

    /**
     * The expected error (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public Elect error(String value) {
      put("error", value);
      return this;
    }
  }

  /** A {@code reassign} line, with methods to set its options. */
  public static final class Reassign extends Step {
    private Reassign(Object... args) {
      super("reassign", args);
    }

    /**
     * The target replicas, starting with the preferred leader.
     *
     * @param value node ids, such as "1,2,3", or none
     * @return this line
     */
    public Reassign to(String value) {
      put("to", Values.node(value));
      return this;
    }

    /**
     * The target replicas, starting with the preferred leader.
     *
     * @param ids node ids, or no arguments for an empty list
     * @return this line
     */
    public Reassign to(int... ids) {
      put("to", Values.nodes(ids));
      return this;
    }

    /**
     * Cancel the ongoing reassignment instead (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public Reassign cancel(boolean value) {
      put("cancel", value);
      return this;
    }

    /**
     * The expected error (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public Reassign error(String value) {
      put("error", value);
      return this;
    }
  }

  /** A {@code unregister} line, with methods to set its options. */
  public static final class Unregister extends Step {
    private Unregister(Object... args) {
      super("unregister", args);
    }

    /**
     * The expected error (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public Unregister error(String value) {
      put("error", value);
      return this;
    }
  }

  /** A {@code upgrade-feature} line, with methods to set its options. */
  public static final class UpgradeFeature extends Step {
    private UpgradeFeature(Object... args) {
      super("upgrade-feature", args);
    }

    /**
     * The expected error (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public UpgradeFeature error(String value) {
      put("error", value);
      return this;
    }
  }

  /** A {@code remove-voter} line, with methods to set its options. */
  public static final class RemoveVoter extends Step {
    private RemoveVoter(Object... args) {
      super("remove-voter", args);
    }

    /**
     * The expected error (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public RemoveVoter error(String value) {
      put("error", value);
      return this;
    }
  }

  /** A {@code for-versions} line, with methods to set its options. */
  public static final class ForVersions extends Step {
    private ForVersions(Object... args) {
      super("for-versions", args);
    }

    /**
     * Adds nested lines.
     *
     * @param lines the lines
     * @return this line
     */
    public ForVersions block(Step... lines) {
      hold(lines);
      return this;
    }
  }

  /** A {@code expect-eventually} line, with methods to set its options. */
  public static final class ExpectEventually extends Step {
    private ExpectEventually(Object... args) {
      super("expect-eventually", args);
    }

    /**
     * The maximum time to wait (default: 60s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public ExpectEventually within(String value) {
      put("within", value);
      return this;
    }

    /**
     * The maximum time to wait (default: 60s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public ExpectEventually within(Duration value) {
      put("within", Values.time(value));
      return this;
    }

    /**
     * The minimum time before the expectations may pass.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public ExpectEventually notBefore(String value) {
      put("not-before", value);
      return this;
    }

    /**
     * The minimum time before the expectations may pass.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public ExpectEventually notBefore(Duration value) {
      put("not-before", Values.time(value));
      return this;
    }
  }

  /** A {@code expect-always} line, with methods to set its options. */
  public static final class ExpectAlways extends Step {
    private ExpectAlways(Object... args) {
      super("expect-always", args);
    }

    /**
     * The duration of the check (required).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public ExpectAlways during(String value) {
      put("during", value);
      return this;
    }

    /**
     * The duration of the check (required).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public ExpectAlways during(Duration value) {
      put("during", Values.time(value));
      return this;
    }
  }

  /** A {@code load} line, with methods to set its options. */
  public static final class Load extends Step {
    private Load(Object... args) {
      super("load", args);
    }

    /**
     * The partition; optional if the scenario has only one.
     *
     * @param value a partition, such as t-0
     * @return this line
     */
    public Load to(String value) {
      put("to", value);
      return this;
    }

    /**
     * Send to each partition of this topic in turn, instead of {@code to}.
     *
     * @param value a name
     * @return this line
     */
    public Load topic(String value) {
      put("topic", value);
      return this;
    }

    /**
     * The interval between records, at least 1ms (default: 100ms).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Load every(String value) {
      put("every", value);
      return this;
    }

    /**
     * The interval between records, at least 1ms (default: 100ms).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Load every(Duration value) {
      put("every", Values.time(value));
      return this;
    }

    /**
     * The duration of the load (default: until {@code end-load} or the end of the scenario).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Load during(String value) {
      put("during", value);
      return this;
    }

    /**
     * The duration of the load (default: until {@code end-load} or the end of the scenario).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Load during(Duration value) {
      put("during", Values.time(value));
      return this;
    }

    /**
     * The prefix of the record values, which are numbered (default: load).
     *
     * @param value a name
     * @return this line
     */
    public Load prefix(String value) {
      put("prefix", value);
      return this;
    }

    /**
     * The number of the first record, unless the producer's earlier loads have passed it (default: 0).
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Load first(long value) {
      put("first", value);
      return this;
    }

    /**
     * Pad each record with a header, so that its value and the padding have this many bytes.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Load size(long value) {
      put("size", value);
      return this;
    }
  }

  /** A {@code end-load} line, with methods to set its options. */
  public static final class EndLoad extends Step {
    private EndLoad(Object... args) {
      super("end-load", args);
    }

    /**
     * The maximum time to wait for the results (default: the producer's delivery timeout).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public EndLoad within(String value) {
      put("within", value);
      return this;
    }

    /**
     * The maximum time to wait for the results (default: the producer's delivery timeout).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public EndLoad within(Duration value) {
      put("within", Values.time(value));
      return this;
    }

    /**
     * Wait for the results before the next step (default: true).
     *
     * @param value true or false
     * @return this line
     */
    public EndLoad wait(boolean value) {
      put("wait", value);
      return this;
    }
  }

  /** A {@code poll} line, with methods to set its options. */
  public static final class Poll extends Step {
    private Poll(Object... args) {
      super("poll", args);
    }

    /**
     * The minimum number of records; the poll returns as soon as it has read them, and fails if it ends with fewer
     * and without an error.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Poll atLeast(long value) {
      put("at-least", value);
      return this;
    }

    /**
     * Return as soon as this many records are read, and accept fewer (default: {@code at-least}; without either, poll
     * for the whole duration).
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Poll stopAfter(long value) {
      put("stop-after", value);
      return this;
    }

    /**
     * The maximum time to poll (default: 5s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Poll within(String value) {
      put("within", value);
      return this;
    }

    /**
     * The maximum time to poll (default: 5s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Poll within(Duration value) {
      put("within", Values.time(value));
      return this;
    }

    /**
     * The expected error: a Kafka error name, LOG_TRUNCATION or NO_OFFSET_FOR_PARTITION (default: NONE).
     *
     * @param value a string
     * @return this line
     */
    public Poll error(String value) {
      put("error", value);
      return this;
    }

    /**
     * Wait for the poll to finish before the next step (default: true).
     *
     * @param value true or false
     * @return this line
     */
    public Poll wait(boolean value) {
      put("wait", value);
      return this;
    }
  }

  /** A {@code seek} line, with methods to set its options. */
  public static final class Seek extends Step {
    private Seek(Object... args) {
      super("seek", args);
    }

    /**
     * Seek to the beginning or the end.
     *
     * @param value a string
     * @return this line
     */
    public Seek to(String value) {
      put("to", value);
      return this;
    }

    /**
     * Seek to this offset.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Seek offset(long value) {
      put("offset", value);
      return this;
    }

    /**
     * With {@code offset}: the leader epoch of the previous record, used to validate the position.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Seek epoch(long value) {
      put("epoch", value);
      return this;
    }
  }

  /** A {@code commit} line, with methods to set its options. */
  public static final class Commit extends Step {
    private Commit(Object... args) {
      super("commit", args);
    }

    /**
     * The offset to commit for the partition (default: the consumer's current positions).
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Commit offset(long value) {
      put("offset", value);
      return this;
    }

    /**
     * Send this generation or member epoch instead of the consumer's own.
     *
     * @param value an integer
     * @return this line
     */
    public Commit generation(long value) {
      put("generation", value);
      return this;
    }

    /**
     * The expected error: a Kafka error name or COMMIT_FAILED (default: NONE).
     *
     * @param value a string
     * @return this line
     */
    public Commit error(String value) {
      put("error", value);
      return this;
    }

    /**
     * Wait for the commit to finish before the next step (default: true).
     *
     * @param value true or false
     * @return this line
     */
    public Commit wait(boolean value) {
      put("wait", value);
      return this;
    }
  }

  /** A {@code heartbeat} line, with methods to set its options. */
  public static final class Heartbeat extends Step {
    private Heartbeat(Object... args) {
      super("heartbeat", args);
    }

    /**
     * The generation to send (default: the member's current generation).
     *
     * @param value an integer
     * @return this line
     */
    public Heartbeat generation(long value) {
      put("generation", value);
      return this;
    }

    /**
     * The expected error (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public Heartbeat error(String value) {
      put("error", value);
      return this;
    }
  }

  /** A {@code share-consumer} line, with methods to set its options. */
  public static final class ShareConsumer extends Step {
    private ShareConsumer(Object... args) {
      super("share-consumer", args);
    }

    /**
     * {@code group.id} (required).
     *
     * @param value a string
     * @return this line
     */
    public ShareConsumer group(String value) {
      put("group", value);
      return this;
    }

    /**
     * Authenticate as this user with SASL (default: connect without authentication).
     *
     * @param value a string
     * @return this line
     */
    public ShareConsumer user(String value) {
      put("user", value);
      return this;
    }

    /**
     * The password (default: the user's password at this point of the scenario).
     *
     * @param value a string
     * @return this line
     */
    public ShareConsumer password(String value) {
      put("password", value);
      return this;
    }

    /**
     * {@code sasl.mechanism}: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512 (default: SCRAM-SHA-256).
     *
     * @param value a string
     * @return this line
     */
    public ShareConsumer mechanism(String value) {
      put("mechanism", value);
      return this;
    }

    /**
     * Re-authenticate before the session expires, as clients do since Kafka 2.2 (default: true).
     *
     * @param value true or false
     * @return this line
     */
    public ShareConsumer renews(boolean value) {
      put("renews", value);
      return this;
    }
  }

  /** A {@code share-join} line, with methods to set its options. */
  public static final class ShareJoin extends Step {
    private ShareJoin(Object... args) {
      super("share-join", args);
    }

    /**
     * The expected error (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public ShareJoin error(String value) {
      put("error", value);
      return this;
    }

    /**
     * The maximum time to wait (default: 60s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public ShareJoin within(String value) {
      put("within", value);
      return this;
    }

    /**
     * The maximum time to wait (default: 60s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public ShareJoin within(Duration value) {
      put("within", Values.time(value));
      return this;
    }
  }

  /** A {@code share-poll} line, with methods to set its options. */
  public static final class SharePoll extends Step {
    private SharePoll(Object... args) {
      super("share-poll", args);
    }

    /**
     * The expected error (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public SharePoll error(String value) {
      put("error", value);
      return this;
    }
  }

  /** A {@code acknowledge} line, with methods to set its options. */
  public static final class Acknowledge extends Step {
    private Acknowledge(Object... args) {
      super("acknowledge", args);
    }

    /**
     * The expected error (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public Acknowledge error(String value) {
      put("error", value);
      return this;
    }
  }

  /** A {@code share-leave} line, with methods to set its options. */
  public static final class ShareLeave extends Step {
    private ShareLeave(Object... args) {
      super("share-leave", args);
    }

    /**
     * The expected error (default: NONE).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public ShareLeave error(String value) {
      put("error", value);
      return this;
    }
  }

  /** A {@code lose-ack} line, with methods to set its options. */
  public static final class LoseAck extends Step {
    private LoseAck(Object... args) {
      super("lose-ack", args);
    }

    /**
     * Count only requests with this client.id.
     *
     * @param value a name
     * @return this line
     */
    public LoseAck client(String value) {
      put("client", value);
      return this;
    }

    /**
     * Fire on the nth such request (default: 1).
     *
     * @param value a non-negative integer
     * @return this line
     */
    public LoseAck nth(long value) {
      put("nth", value);
      return this;
    }

    /**
     * A name for the fault, for use with {@code heal} and {@code fired}.
     *
     * @param value a name
     * @return this line
     */
    public LoseAck as(String value) {
      put("as", value);
      return this;
    }

    /**
     * Do not fail the scenario if the fault never fires (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public LoseAck mayNotFire(boolean value) {
      put("may-not-fire", value);
      return this;
    }
  }

  /** A {@code reject-produce} line, with methods to set its options. */
  public static final class RejectProduce extends Step {
    private RejectProduce(Object... args) {
      super("reject-produce", args);
    }

    /**
     * The error (default: INVALID_RECORD, which is not retriable).
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public RejectProduce error(String value) {
      put("error", value);
      return this;
    }

    /**
     * Count only requests with this client.id.
     *
     * @param value a name
     * @return this line
     */
    public RejectProduce client(String value) {
      put("client", value);
      return this;
    }

    /**
     * Fire on the nth such request (default: 1).
     *
     * @param value a non-negative integer
     * @return this line
     */
    public RejectProduce nth(long value) {
      put("nth", value);
      return this;
    }

    /**
     * A name for the fault, for use with {@code heal} and {@code fired}.
     *
     * @param value a name
     * @return this line
     */
    public RejectProduce as(String value) {
      put("as", value);
      return this;
    }

    /**
     * Do not fail the scenario if the fault never fires (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public RejectProduce mayNotFire(boolean value) {
      put("may-not-fire", value);
      return this;
    }
  }

  /** A {@code lose-unreplicated-records} line, with methods to set its options. */
  public static final class LoseUnreplicatedRecords extends Step {
    private LoseUnreplicatedRecords(Object... args) {
      super("lose-unreplicated-records", args);
    }

    /**
     * Count only requests with this client.id.
     *
     * @param value a name
     * @return this line
     */
    public LoseUnreplicatedRecords client(String value) {
      put("client", value);
      return this;
    }

    /**
     * Fire on the nth such request (default: 1).
     *
     * @param value a non-negative integer
     * @return this line
     */
    public LoseUnreplicatedRecords nth(long value) {
      put("nth", value);
      return this;
    }

    /**
     * A name for the fault, for use with {@code heal} and {@code fired}.
     *
     * @param value a name
     * @return this line
     */
    public LoseUnreplicatedRecords as(String value) {
      put("as", value);
      return this;
    }

    /**
     * Do not fail the scenario if the fault never fires (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public LoseUnreplicatedRecords mayNotFire(boolean value) {
      put("may-not-fire", value);
      return this;
    }
  }

  /** A {@code rebalance-mid-batch} line, with methods to set its options. */
  public static final class RebalanceMidBatch extends Step {
    private RebalanceMidBatch(Object... args) {
      super("rebalance-mid-batch", args);
    }

    /**
     * Count only requests with this client.id.
     *
     * @param value a name
     * @return this line
     */
    public RebalanceMidBatch client(String value) {
      put("client", value);
      return this;
    }

    /**
     * Fire on the nth such request (default: 1).
     *
     * @param value a non-negative integer
     * @return this line
     */
    public RebalanceMidBatch nth(long value) {
      put("nth", value);
      return this;
    }

    /**
     * A name for the fault, for use with {@code heal} and {@code fired}.
     *
     * @param value a name
     * @return this line
     */
    public RebalanceMidBatch as(String value) {
      put("as", value);
      return this;
    }

    /**
     * Do not fail the scenario if the fault never fires (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public RebalanceMidBatch mayNotFire(boolean value) {
      put("may-not-fire", value);
      return this;
    }
  }

  /** A {@code redeliver} line, with methods to set its options. */
  public static final class Redeliver extends Step {
    private Redeliver(Object... args) {
      super("redeliver", args);
    }

    /**
     * The number of records in each partition (default: 1).
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Redeliver records(long value) {
      put("records", value);
      return this;
    }
  }

  /** A {@code time-out-next-transaction} line, with methods to set its options. */
  public static final class TimeOutNextTransaction extends Step {
    private TimeOutNextTransaction(Object... args) {
      super("time-out-next-transaction", args);
    }

    /**
     * Count only requests with this client.id.
     *
     * @param value a name
     * @return this line
     */
    public TimeOutNextTransaction client(String value) {
      put("client", value);
      return this;
    }

    /**
     * Fire on the nth such request (default: 1).
     *
     * @param value a non-negative integer
     * @return this line
     */
    public TimeOutNextTransaction nth(long value) {
      put("nth", value);
      return this;
    }

    /**
     * A name for the fault, for use with {@code heal} and {@code fired}.
     *
     * @param value a name
     * @return this line
     */
    public TimeOutNextTransaction as(String value) {
      put("as", value);
      return this;
    }

    /**
     * Do not fail the scenario if the fault never fires (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public TimeOutNextTransaction mayNotFire(boolean value) {
      put("may-not-fire", value);
      return this;
    }
  }

  /** A {@code insert-tombstone} line, with methods to set its options. */
  public static final class InsertTombstone extends Step {
    private InsertTombstone(Object... args) {
      super("insert-tombstone", args);
    }

    /**
     * The record's key (default: the key of the partition's latest record).
     *
     * @param value a string
     * @return this line
     */
    public InsertTombstone key(String value) {
      put("key", value);
      return this;
    }
  }

  /** A {@code insert-poison-pill} line, with methods to set its options. */
  public static final class InsertPoisonPill extends Step {
    private InsertPoisonPill(Object... args) {
      super("insert-poison-pill", args);
    }

    /**
     * The record's key (default: the key of the partition's latest record).
     *
     * @param value a string
     * @return this line
     */
    public InsertPoisonPill key(String value) {
      put("key", value);
      return this;
    }
  }

  /** A {@code add-broker} line, with methods to set its options. */
  public static final class AddBroker extends Step {
    private AddBroker(Object... args) {
      super("add-broker", args);
    }

    /**
     * The broker's rack (default: none).
     *
     * @param value a string
     * @return this line
     */
    public AddBroker rack(String value) {
      put("rack", value);
      return this;
    }
  }

  /** A {@code brokers-down} line, with methods to set its options. */
  public static final class BrokersDown extends Step {
    private BrokersDown(Object... args) {
      super("brokers-down", args);
    }

    /**
     * A name for the fault, for use with {@code heal} and {@code fired}.
     *
     * @param value a name
     * @return this line
     */
    public BrokersDown as(String value) {
      put("as", value);
      return this;
    }
  }

  /** A {@code brokers-unresponsive} line, with methods to set its options. */
  public static final class BrokersUnresponsive extends Step {
    private BrokersUnresponsive(Object... args) {
      super("brokers-unresponsive", args);
    }

    /**
     * A name for the fault, for use with {@code heal} and {@code fired}.
     *
     * @param value a name
     * @return this line
     */
    public BrokersUnresponsive as(String value) {
      put("as", value);
      return this;
    }

    /**
     * Do not fail the scenario if the fault never fires (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public BrokersUnresponsive mayNotFire(boolean value) {
      put("may-not-fire", value);
      return this;
    }
  }

  /** A {@code not-enough-replicas} line, with methods to set its options. */
  public static final class NotEnoughReplicas extends Step {
    private NotEnoughReplicas(Object... args) {
      super("not-enough-replicas", args);
    }

    /**
     * A name for the fault, for use with {@code heal} and {@code fired}.
     *
     * @param value a name
     * @return this line
     */
    public NotEnoughReplicas as(String value) {
      put("as", value);
      return this;
    }

    /**
     * Do not fail the scenario if the fault never fires (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public NotEnoughReplicas mayNotFire(boolean value) {
      put("may-not-fire", value);
      return this;
    }
  }

  /** A {@code expire-credentials} line, with methods to set its options. */
  public static final class ExpireCredentials extends Step {
    private ExpireCredentials(Object... args) {
      super("expire-credentials", args);
    }

    /**
     * A name for the fault, for use with {@code heal} and {@code fired}.
     *
     * @param value a name
     * @return this line
     */
    public ExpireCredentials as(String value) {
      put("as", value);
      return this;
    }

    /**
     * Do not fail the scenario if the fault never fires (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public ExpireCredentials mayNotFire(boolean value) {
      put("may-not-fire", value);
      return this;
    }
  }

  /** A {@code remove-leader} line, with methods to set its options. */
  public static final class RemoveLeader extends Step {
    private RemoveLeader(Object... args) {
      super("remove-leader", args);
    }

    /**
     * A name for the fault, for use with {@code heal} and {@code fired}.
     *
     * @param value a name
     * @return this line
     */
    public RemoveLeader as(String value) {
      put("as", value);
      return this;
    }
  }

  /** A {@code stale-metadata} line, with methods to set its options. */
  public static final class StaleMetadata extends Step {
    private StaleMetadata(Object... args) {
      super("stale-metadata", args);
    }

    /**
     * A name for the fault, for use with {@code heal} and {@code fired}.
     *
     * @param value a name
     * @return this line
     */
    public StaleMetadata as(String value) {
      put("as", value);
      return this;
    }

    /**
     * Do not fail the scenario if the fault never fires (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public StaleMetadata mayNotFire(boolean value) {
      put("may-not-fire", value);
      return this;
    }
  }

  /** A {@code limit-api-version} line, with methods to set its options. */
  public static final class LimitApiVersion extends Step {
    private LimitApiVersion(Object... args) {
      super("limit-api-version", args);
    }

    /**
     * A name for the fault, for use with {@code heal} and {@code fired}.
     *
     * @param value a name
     * @return this line
     */
    public LimitApiVersion as(String value) {
      put("as", value);
      return this;
    }

    /**
     * Do not fail the scenario if the fault never fires (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public LimitApiVersion mayNotFire(boolean value) {
      put("may-not-fire", value);
      return this;
    }
  }

  /** A {@code power-loss} line, with methods to set its options. */
  public static final class PowerLoss extends Step {
    private PowerLoss(Object... args) {
      super("power-loss", args);
    }

    /**
     * The unflushed data that survives in partitions not listed in the block: nothing or everything.
     *
     * @param value a string
     * @return this line
     */
    public PowerLoss survives(String value) {
      put("survives", value);
      return this;
    }

    /**
     * Leave connections open and unresponsive until the node starts, so that clients and other nodes time out
     * (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public PowerLoss silent(boolean value) {
      put("silent", value);
      return this;
    }

    /**
     * Adds nested lines.
     *
     * @param lines the lines
     * @return this line
     */
    public PowerLoss block(Keep... lines) {
      hold(lines);
      return this;
    }
  }

  /** A {@code fence} line, with methods to set its options. */
  public static final class Fence extends Step {
    private Fence(Object... args) {
      super("fence", args);
    }

    /**
     * A name for the fault, for use with {@code heal} and {@code fired}.
     *
     * @param value a name
     * @return this line
     */
    public Fence as(String value) {
      put("as", value);
      return this;
    }
  }

  /** A {@code wrong-certificate} line, with methods to set its options. */
  public static final class WrongCertificate extends Step {
    private WrongCertificate(Object... args) {
      super("wrong-certificate", args);
    }

    /**
     * A name for the fault, for use with {@code heal} and {@code fired}.
     *
     * @param value a name
     * @return this line
     */
    public WrongCertificate as(String value) {
      put("as", value);
      return this;
    }

    /**
     * Do not fail the scenario if the fault never fires (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public WrongCertificate mayNotFire(boolean value) {
      put("may-not-fire", value);
      return this;
    }
  }

  /** A {@code slow} line, with methods to set its options. */
  public static final class Slow extends Step {
    private Slow(Object... args) {
      super("slow", args);
    }

    /**
     * The delay added to each processing step of the node.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Slow by(String value) {
      put("by", value);
      return this;
    }

    /**
     * The delay added to each processing step of the node.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Slow by(Duration value) {
      put("by", Values.time(value));
      return this;
    }

    /**
     * A name for the fault, for use with {@code heal} and {@code fired}.
     *
     * @param value a name
     * @return this line
     */
    public Slow as(String value) {
      put("as", value);
      return this;
    }
  }

  /** A {@code skew} line, with methods to set its options. */
  public static final class Skew extends Step {
    private Skew(Object... args) {
      super("skew", args);
    }

    /**
     * Set the wall clock ahead by this duration.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Skew ahead(String value) {
      put("ahead", value);
      return this;
    }

    /**
     * Set the wall clock ahead by this duration.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Skew ahead(Duration value) {
      put("ahead", Values.time(value));
      return this;
    }

    /**
     * Set the wall clock back by this duration.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Skew behind(String value) {
      put("behind", value);
      return this;
    }

    /**
     * Set the wall clock back by this duration.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Skew behind(Duration value) {
      put("behind", Values.time(value));
      return this;
    }

    /**
     * A name for the fault, for use with {@code heal} and {@code fired}.
     *
     * @param value a name
     * @return this line
     */
    public Skew as(String value) {
      put("as", value);
      return this;
    }
  }

  /** A {@code clock-jump} line, with methods to set its options. */
  public static final class ClockJump extends Step {
    private ClockJump(Object... args) {
      super("clock-jump", args);
    }

    /**
     * The size of the jump.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public ClockJump by(String value) {
      put("by", value);
      return this;
    }

    /**
     * The size of the jump.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public ClockJump by(Duration value) {
      put("by", Values.time(value));
      return this;
    }
  }

  /** A {@code drift} line, with methods to set its options. */
  public static final class Drift extends Step {
    private Drift(Object... args) {
      super("drift", args);
    }

    /**
     * The drift in parts per million; positive is fast, negative is slow.
     *
     * @param value an integer
     * @return this line
     */
    public Drift ppm(long value) {
      put("ppm", value);
      return this;
    }

    /**
     * A name for the fault, for use with {@code heal} and {@code fired}.
     *
     * @param value a name
     * @return this line
     */
    public Drift as(String value) {
      put("as", value);
      return this;
    }
  }

  /** A {@code link} line, with methods to set its options. */
  public static final class Link extends Step {
    private Link(Object... args) {
      super("link", args);
    }

    /**
     * The latency of each message (default: 0s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Link latency(String value) {
      put("latency", value);
      return this;
    }

    /**
     * The latency of each message (default: 0s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Link latency(Duration value) {
      put("latency", Values.time(value));
      return this;
    }

    /**
     * The maximum extra latency, uniformly distributed (default: 0s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Link jitter(String value) {
      put("jitter", value);
      return this;
    }

    /**
     * The maximum extra latency, uniformly distributed (default: 0s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Link jitter(Duration value) {
      put("jitter", Values.time(value));
      return this;
    }

    /**
     * Apply only from the first node to the second (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public Link oneWay(boolean value) {
      put("one-way", value);
      return this;
    }
  }

  /** A {@code cut} line, with methods to set its options. */
  public static final class Cut extends Step {
    private Cut(Object... args) {
      super("cut", args);
    }

    /**
     * Block only messages from the first peer to the others (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public Cut oneWay(boolean value) {
      put("one-way", value);
      return this;
    }

    /**
     * Block only one kind of message: {@code requests} or {@code responses} (default: all).
     *
     * @param value a string
     * @return this line
     */
    public Cut messages(String value) {
      put("messages", value);
      return this;
    }

    /**
     * Drop the messages instead of holding them until the fault is healed (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public Cut lost(boolean value) {
      put("lost", value);
      return this;
    }

    /**
     * A name for the fault, for use with {@code heal} and {@code fired}.
     *
     * @param value a name
     * @return this line
     */
    public Cut as(String value) {
      put("as", value);
      return this;
    }

    /**
     * Do not fail the scenario if the fault never fires (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public Cut mayNotFire(boolean value) {
      put("may-not-fire", value);
      return this;
    }
  }

  /** A {@code partition-network} line, with methods to set its options. */
  public static final class PartitionNetwork extends Step {
    private PartitionNetwork(Object... args) {
      super("partition-network", args);
    }

    /**
     * Drop the messages instead of holding them until the fault is healed (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public PartitionNetwork lost(boolean value) {
      put("lost", value);
      return this;
    }

    /**
     * A name for the fault, for use with {@code heal} and {@code fired}.
     *
     * @param value a name
     * @return this line
     */
    public PartitionNetwork as(String value) {
      put("as", value);
      return this;
    }

    /**
     * Do not fail the scenario if the fault never fires (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public PartitionNetwork mayNotFire(boolean value) {
      put("may-not-fire", value);
      return this;
    }
  }

  /** A {@code delay-link} line, with methods to set its options. */
  public static final class DelayLink extends Step {
    private DelayLink(Object... args) {
      super("delay-link", args);
    }

    /**
     * The latency added to each message.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public DelayLink latency(String value) {
      put("latency", value);
      return this;
    }

    /**
     * The latency added to each message.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public DelayLink latency(Duration value) {
      put("latency", Values.time(value));
      return this;
    }

    /**
     * The maximum random latency added to each message, uniformly distributed.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public DelayLink jitter(String value) {
      put("jitter", value);
      return this;
    }

    /**
     * The maximum random latency added to each message, uniformly distributed.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public DelayLink jitter(Duration value) {
      put("jitter", Values.time(value));
      return this;
    }

    /**
     * The bandwidth limit.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public DelayLink bytesPerSecond(long value) {
      put("bytes-per-second", value);
      return this;
    }

    /**
     * Apply only from the first peer to the second (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public DelayLink oneWay(boolean value) {
      put("one-way", value);
      return this;
    }

    /**
     * A name for the fault, for use with {@code heal} and {@code fired}.
     *
     * @param value a name
     * @return this line
     */
    public DelayLink as(String value) {
      put("as", value);
      return this;
    }

    /**
     * Do not fail the scenario if the fault never fires (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public DelayLink mayNotFire(boolean value) {
      put("may-not-fire", value);
      return this;
    }
  }

  /** A {@code reset-connections} line, with methods to set its options. */
  public static final class ResetConnections extends Step {
    private ResetConnections(Object... args) {
      super("reset-connections", args);
    }

    /**
     * Do not fail the scenario if the fault never fires (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public ResetConnections mayNotFire(boolean value) {
      put("may-not-fire", value);
      return this;
    }
  }

  /** A {@code hold-fetches} line, with methods to set its options. */
  public static final class HoldFetches extends Step {
    private HoldFetches(Object... args) {
      super("hold-fetches", args);
    }

    /**
     * Do not fail the scenario if the fault never fires (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public HoldFetches mayNotFire(boolean value) {
      put("may-not-fire", value);
      return this;
    }
  }

  /** A {@code fault} line, with methods to set its options. */
  public static final class Fault extends Step {
    private Fault(Object... args) {
      super("fault", args);
    }

    /**
     * Match requests from {@code clients}, {@code nodes}, {@code any} or one node id (default: {@code clients} for
     * Fetch, otherwise {@code any}).
     *
     * @param value a string
     * @return this line
     */
    public Fault from(String value) {
      put("from", value);
      return this;
    }

    /**
     * Match requests sent to this node.
     *
     * @param value a node id
     * @return this line
     */
    public Fault to(int value) {
      put("to", value);
      return this;
    }

    /**
     * Match requests with this client.id.
     *
     * @param value a name
     * @return this line
     */
    public Fault client(String value) {
      put("client", value);
      return this;
    }

    /**
     * Match requests that name this group, such as JoinGroup and OffsetCommit.
     *
     * @param value a name
     * @return this line
     */
    public Fault group(String value) {
      put("group", value);
      return this;
    }

    /**
     * Match requests for this topic.
     *
     * @param value a name
     * @return this line
     */
    public Fault topic(String value) {
      put("topic", value);
      return this;
    }

    /**
     * Match requests for this partition.
     *
     * @param value a partition, such as t-0
     * @return this line
     */
    public Fault of(String value) {
      put("of", value);
      return this;
    }

    /**
     * Affect only the nth matching request, counting from 1.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Fault nth(long value) {
      put("nth", value);
      return this;
    }

    /**
     * Skip this many matching requests first.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Fault skip(long value) {
      put("skip", value);
      return this;
    }

    /**
     * Affect only this many matching requests (default: all).
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Fault first(long value) {
      put("first", value);
      return this;
    }

    /**
     * Affect each matching request with this probability.
     *
     * @param value a number from 0 to 1
     * @return this line
     */
    public Fault chance(double value) {
      put("chance", value);
      return this;
    }

    /**
     * Drop, drop-response, hold, hold-response, close-before or close-after.
     *
     * @param value a string
     * @return this line
     */
    public Fault do_(String value) {
      put("do", value);
      return this;
    }

    /**
     * Return this error for the selected resources, without handling them.
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public Fault error(String value) {
      put("error", value);
      return this;
    }

    /**
     * Delay the request by this duration.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Fault delay(String value) {
      put("delay", value);
      return this;
    }

    /**
     * Delay the request by this duration.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Fault delay(Duration value) {
      put("delay", Values.time(value));
      return this;
    }

    /**
     * Delay the response by this duration.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Fault delayResponse(String value) {
      put("delay-response", value);
      return this;
    }

    /**
     * Delay the response by this duration.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Fault delayResponse(Duration value) {
      put("delay-response", Values.time(value));
      return this;
    }

    /**
     * Deliver only this many bytes of the response, then close the connection.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Fault truncateResponse(long value) {
      put("truncate-response", value);
      return this;
    }

    /**
     * Flip the byte at this position in the response.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Fault corruptResponse(long value) {
      put("corrupt-response", value);
      return this;
    }

    /**
     * Throttle the client for this duration, and report that in the response.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Fault throttle(String value) {
      put("throttle", value);
      return this;
    }

    /**
     * Throttle the client for this duration, and report that in the response.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Fault throttle(Duration value) {
      put("throttle", Values.time(value));
      return this;
    }

    /**
     * A name for the fault, for use with {@code heal} and {@code fired}.
     *
     * @param value a name
     * @return this line
     */
    public Fault as(String value) {
      put("as", value);
      return this;
    }

    /**
     * Do not fail the scenario if the fault never fires (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public Fault mayNotFire(boolean value) {
      put("may-not-fire", value);
      return this;
    }

    /**
     * Handle the request, then return this error, as after a timeout.
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public Fault errorAfter(String value) {
      put("error-after", value);
      return this;
    }

    /**
     * Match requests that name this transactional id.
     *
     * @param value a name
     * @return this line
     */
    public Fault transactionalId(String value) {
      put("transactional-id", value);
      return this;
    }
  }

  /** A {@code disk} line, with methods to set its options. */
  public static final class Disk extends Step {
    private Disk(Object... args) {
      super("disk", args);
    }

    /**
     * Fail writes because the disk is full.
     *
     * @param value true or false
     * @return this line
     */
    public Disk full(boolean value) {
      put("full", value);
      return this;
    }

    /**
     * With {@code full}: accept this many more bytes first.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Disk afterBytes(long value) {
      put("after-bytes", value);
      return this;
    }

    /**
     * Fail this operation with an I/O error: read, write or flush.
     *
     * @param value a string
     * @return this line
     */
    public Disk error(String value) {
      put("error", value);
      return this;
    }

    /**
     * With {@code error}: the number of operations to fail.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Disk times(long value) {
      put("times", value);
      return this;
    }

    /**
     * Delay an operation by this duration.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Disk slow(String value) {
      put("slow", value);
      return this;
    }

    /**
     * Delay an operation by this duration.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Disk slow(Duration value) {
      put("slow", Values.time(value));
      return this;
    }

    /**
     * With {@code slow}: the operation to delay: read, write or flush (default: write).
     *
     * @param value a string
     * @return this line
     */
    public Disk on(String value) {
      put("on", value);
      return this;
    }

    /**
     * Make the directory inaccessible.
     *
     * @param value true or false
     * @return this line
     */
    public Disk lost(boolean value) {
      put("lost", value);
      return this;
    }

    /**
     * Flip bits in the batch that contains this offset of the partition (bit rot).
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Disk rot(long value) {
      put("rot", value);
      return this;
    }

    /**
     * With {@code rot}: the position of the byte in the batch (default: 61, the first byte after the header).
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Disk byte_(long value) {
      put("byte", value);
      return this;
    }

    /**
     * With {@code rot}: the mask of the bits to flip (default: 255).
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Disk mask(long value) {
      put("mask", value);
      return this;
    }

    /**
     * Affect only the files of this partition.
     *
     * @param value a partition, such as t-0
     * @return this line
     */
    public Disk of(String value) {
      put("of", value);
      return this;
    }

    /**
     * Affect only this file, or the files under this directory.
     *
     * @param value a string
     * @return this line
     */
    public Disk path(String value) {
      put("path", value);
      return this;
    }

    /**
     * A name for the fault, for use with {@code heal} and {@code fired}.
     *
     * @param value a name
     * @return this line
     */
    public Disk as(String value) {
      put("as", value);
      return this;
    }

    /**
     * Do not fail the scenario if the fault never fires (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public Disk mayNotFire(boolean value) {
      put("may-not-fire", value);
      return this;
    }

    /**
     * Limit the bytes that a broker stores, or with {@code path} one of its log directories; deleting a segment frees
     * space.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Disk capacity(long value) {
      put("capacity", value);
      return this;
    }
  }

  /** A {@code hold-isr} line, with methods to set its options. */
  public static final class HoldIsr extends Step {
    private HoldIsr(Object... args) {
      super("hold-isr", args);
    }

    /**
     * A name for the fault, for use with {@code heal} and {@code fired}.
     *
     * @param value a name
     * @return this line
     */
    public HoldIsr as(String value) {
      put("as", value);
      return this;
    }

    /**
     * Do not fail the scenario if the fault never fires (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public HoldIsr mayNotFire(boolean value) {
      put("may-not-fire", value);
      return this;
    }
  }

  /** A {@code compact} line, with methods to set its options. */
  public static final class Compact extends Step {
    private Compact(Object... args) {
      super("compact", args);
    }

    /**
     * Do not fail if there is nothing to compact (default: false in a test, true in a scenario file).
     *
     * @param value true or false
     * @return this line
     */
    public Compact mayNotFire(boolean value) {
      put("may-not-fire", value);
      return this;
    }
  }

  /** A {@code breakpoint} line, with methods to set its options. */
  public static final class Breakpoint extends Step {
    private Breakpoint(Object... args) {
      super("breakpoint", args);
    }

    /**
     * Trigger only on this node.
     *
     * @param value a node id
     * @return this line
     */
    public Breakpoint node(int value) {
      put("node", value);
      return this;
    }

    /**
     * Trigger only for this partition.
     *
     * @param value a partition, such as t-0
     * @return this line
     */
    public Breakpoint of(String value) {
      put("of", value);
      return this;
    }

    /**
     * Trigger on the nth hit (default: 1).
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Breakpoint nth(long value) {
      put("nth", value);
      return this;
    }

    /**
     * Do not fail the scenario if the fault never fires (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public Breakpoint mayNotFire(boolean value) {
      put("may-not-fire", value);
      return this;
    }
  }

  /** A {@code await-fired} line, with methods to set its options. */
  public static final class AwaitFired extends Step {
    private AwaitFired(Object... args) {
      super("await-fired", args);
    }

    /**
     * The total number of times that it must have fired (default: 1).
     *
     * @param value a non-negative integer
     * @return this line
     */
    public AwaitFired times(long value) {
      put("times", value);
      return this;
    }

    /**
     * The maximum time to wait (default: 60s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public AwaitFired within(String value) {
      put("within", value);
      return this;
    }

    /**
     * The maximum time to wait (default: 60s).
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public AwaitFired within(Duration value) {
      put("within", Values.time(value));
      return this;
    }
  }

  /** A {@code schema-registry-fault} line, with methods to set its options. */
  public static final class SchemaRegistryFault extends Step {
    private SchemaRegistryFault(Object... args) {
      super("schema-registry-fault", args);
    }

    /**
     * Match requests with this HTTP method, such as POST.
     *
     * @param value a string
     * @return this line
     */
    public SchemaRegistryFault method(String value) {
      put("method", value);
      return this;
    }

    /**
     * Match requests whose path starts with this prefix, such as /schemas/ids/.
     *
     * @param value a string
     * @return this line
     */
    public SchemaRegistryFault path(String value) {
      put("path", value);
      return this;
    }

    /**
     * Match requests with this user name in their Basic credentials.
     *
     * @param value a string
     * @return this line
     */
    public SchemaRegistryFault user(String value) {
      put("user", value);
      return this;
    }

    /**
     * Affect only the nth matching request, counting from 1.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public SchemaRegistryFault nth(long value) {
      put("nth", value);
      return this;
    }

    /**
     * Skip this many matching requests first.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public SchemaRegistryFault skip(long value) {
      put("skip", value);
      return this;
    }

    /**
     * Affect only this many matching requests (default: all).
     *
     * @param value a non-negative integer
     * @return this line
     */
    public SchemaRegistryFault first(long value) {
      put("first", value);
      return this;
    }

    /**
     * Close the connection without handling the request.
     *
     * @param value true or false
     * @return this line
     */
    public SchemaRegistryFault down(boolean value) {
      put("down", value);
      return this;
    }

    /**
     * Delay the request by this duration.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public SchemaRegistryFault delay(String value) {
      put("delay", value);
      return this;
    }

    /**
     * Delay the request by this duration.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public SchemaRegistryFault delay(Duration value) {
      put("delay", Values.time(value));
      return this;
    }

    /**
     * Respond with this HTTP status, such as 429 or 503.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public SchemaRegistryFault status(long value) {
      put("status", value);
      return this;
    }

    /**
     * A name for the fault, for use with {@code heal} and {@code fired}.
     *
     * @param value a name
     * @return this line
     */
    public SchemaRegistryFault as(String value) {
      put("as", value);
      return this;
    }

    /**
     * Do not fail the scenario if the fault never fires (default: false).
     *
     * @param value true or false
     * @return this line
     */
    public SchemaRegistryFault mayNotFire(boolean value) {
      put("may-not-fire", value);
      return this;
    }
  }
}
