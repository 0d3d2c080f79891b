// Generated from the scenario grammar by `cargo xtask codegen packages`. Do not edit.
package klamm;

import java.time.Duration;
import java.util.List;

/** Every expectation of the scenario language, for {@link Klamm#expect(Expectation...)}. */
public final class Expected {
  private Expected() {}

  /**
   * Checks the combined results of all background loads of a producer.
   *
   * @param producer a name
   * @return the line
   */
  public static Load load(String producer) {
    return new Load(producer);
  }

  /**
   * Checks a consumer's position, which is the next offset that it reads.
   *
   * @param consumer a name
   * @param partition a partition, such as t-0
   * @param offset a non-negative integer
   * @return the line
   */
  public static Expectation position(String consumer, String partition, long offset) {
    return new Expectation("position", consumer, partition, offset);
  }

  /**
   * Checks a consumer's own view of its group membership.
   *
   * @param consumer a name
   * @return the line
   */
  public static Member member(String consumer) {
    return new Member(consumer);
  }

  /**
   * Checks the records that a share consumer has acquired and not yet acknowledged, in offset order.
   *
   * @param shareConsumer a name
   * @param record a string
   * @return the line
   */
  public static Acquired acquired(String shareConsumer, String... record) {
    return new Acquired(shareConsumer, record);
  }

  /**
   * Checks a partition's state according to the controller. Offsets are read from the leader.
   *
   * @return the line
   */
  public static Partition partition() {
    return new Partition();
  }

  /**
   * Checks a partition's state according to the controller. Offsets are read from the leader.
   *
   * @param partition a partition, such as t-0
   * @return the line
   */
  public static Partition partition(String partition) {
    return new Partition(partition);
  }

  /**
   * Checks a partition's replica on each of the given brokers.
   *
   * @param broker a node id
   * @return the line
   */
  public static Replica replica(int... broker) {
    return new Replica((Object) broker);
  }

  /**
   * Checks the complete log of a replica on each of the given brokers. Write each record as its value, optionally
   * followed by {@code @} and the leader epoch of its batch. {@code r0..r9@0} is a range of ten records, and {@code
   * (marker)} is a transaction marker. {@code (commit)} and {@code (abort)} match only a marker of that type. A
   * record without {@code @} matches any epoch.
   *
   * @param broker a node id
   * @param record a string
   * @return the line
   */
  public static Log log(int broker, String... record) {
    return new Log(broker, record);
  }

  /**
   * Checks the complete log of a replica on each of the given brokers. Write each record as its value, optionally
   * followed by {@code @} and the leader epoch of its batch. {@code r0..r9@0} is a range of ten records, and {@code
   * (marker)} is a transaction marker. {@code (commit)} and {@code (abort)} match only a marker of that type. A
   * record without {@code @} matches any epoch.
   *
   * @param broker a node id
   * @param record a string
   * @return the line
   */
  public static Log log(List<Integer> broker, String... record) {
    return new Log(broker, record);
  }

  /**
   * Checks that the replicas on these brokers contain the same records with the same leader epochs.
   *
   * @param broker a node id
   * @return the line
   */
  public static SameLogs sameLogs(int... broker) {
    return new SameLogs((Object) broker);
  }

  /**
   * Checks the results of records that a producer has sent.
   *
   * @param producer a name
   * @param record a string
   * @return the line
   */
  public static Result result(String producer, String... record) {
    return new Result(producer, record);
  }

  /**
   * Checks how many times a broker closed a producer's connection instead of responding, including after requests
   * with acks=0, which have no response.
   *
   * @param producer a name
   * @param times a non-negative integer
   * @return the line
   */
  public static Expectation disconnected(String producer, long times) {
    return new Expectation("disconnected", producer, times);
  }

  /**
   * Checks all records that a consumer has read from a partition, in order.
   *
   * @param consumer a name
   * @param record a string
   * @return the line
   */
  public static Consumed consumed(String consumer, String... record) {
    return new Consumed(consumer, record);
  }

  /**
   * Checks that records whose producer has reported success are missing from the leader's log. Without records, it
   * checks that there is at least one.
   *
   * @param record a string
   * @return the line
   */
  public static Lost lost(String... record) {
    return new Lost((Object) record);
  }

  /**
   * Checks that records are in the leader's log more than once. Without records, it checks that there is at least
   * one.
   *
   * @param record a string
   * @return the line
   */
  public static Duplicated duplicated(String... record) {
    return new Duplicated((Object) record);
  }

  /**
   * Checks that a group has moved past records that none of its consumers has read with {@code poll}. Without
   * records, it checks that there is at least one.
   *
   * @param group a string
   * @param record a string
   * @return the line
   */
  public static Skipped skipped(String group, String... record) {
    return new Skipped(group, record);
  }

  /**
   * Checks that the consumers of a group have read records more than once with {@code poll}. Without records, it
   * checks that there is at least one.
   *
   * @param group a string
   * @param record a string
   * @return the line
   */
  public static Redelivered redelivered(String group, String... record) {
    return new Redelivered(group, record);
  }

  /**
   * Checks the state of each of the given brokers.
   *
   * @param broker a node id
   * @return the line
   */
  public static Broker broker(int... broker) {
    return new Broker((Object) broker);
  }

  /**
   * Checks each given controller's own view of its state and of the metadata quorum.
   *
   * @param controller a node id
   * @return the line
   */
  public static Controller controller(int... controller) {
    return new Controller((Object) controller);
  }

  /**
   * Checks a topic according to the controller.
   *
   * @param name a name
   * @return the line
   */
  public static Topic topic(String name) {
    return new Topic(name);
  }

  /**
   * Checks a group according to its coordinator.
   *
   * @param group a string
   * @return the line
   */
  public static Group group(String group) {
    return new Group(group);
  }

  /**
   * Checks a group's committed offset for a partition. Omit the offset to check that none is committed.
   *
   * @param group a string
   * @param partition a partition, such as t-0
   * @return the line
   */
  public static Expectation committed(String group, String partition) {
    return new Expectation("committed", group, partition);
  }

  /**
   * Checks a group's committed offset for a partition. Omit the offset to check that none is committed.
   *
   * @param group a string
   * @param partition a partition, such as t-0
   * @param offset a non-negative integer
   * @return the line
   */
  public static Expectation committed(String group, String partition, long offset) {
    return new Expectation("committed", group, partition, offset);
  }

  /**
   * Checks that a named fault has fired.
   *
   * @param fault a name
   * @return the line
   */
  public static Fired fired(String fault) {
    return new Fired(fault);
  }

  /**
   * Checks that a trace event of this kind has occurred since the first step. If a text is given, the event's
   * description must contain it. Event kinds include LeaderElected, IsrChanged and LogTruncated; {@code klamm trace
   * --json} shows the kind of each event.
   *
   * @param event a string
   * @return the line
   */
  public static Happened happened(String event) {
    return new Happened(event);
  }

  /**
   * Checks that a trace event of this kind has occurred since the first step. If a text is given, the event's
   * description must contain it. Event kinds include LeaderElected, IsrChanged and LogTruncated; {@code klamm trace
   * --json} shows the kind of each event.
   *
   * @param event a string
   * @param text a string
   * @return the line
   */
  public static Happened happened(String event, String text) {
    return new Happened(event, text);
  }

  /**
   * Checks the order of two trace events. Give each as a kind, optionally followed by a text that its description
   * must contain. The first match of the first event must precede the first match of the second.
   *
   * @param event a string
   * @return the line
   */
  public static Expectation happenedBefore(String... event) {
    return new Expectation("happened-before", (Object) event);
  }

  /**
   * Checks that no trace event of this kind has occurred since the first step. If a text is given, only events whose
   * description contains it count.
   *
   * @param event a string
   * @return the line
   */
  public static Never never(String event) {
    return new Never(event);
  }

  /**
   * Checks that no trace event of this kind has occurred since the first step. If a text is given, only events whose
   * description contains it count.
   *
   * @param event a string
   * @param text a string
   * @return the line
   */
  public static Never never(String event, String text) {
    return new Never(event, text);
  }

  /** A {@code load} line, with methods to set its options. */
  public static final class Load extends Expectation {
    private Load(Object... args) {
      super("load", args);
    }

    /**
     * The minimum number of acknowledged records.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Load atLeast(long value) {
      put("at-least", value);
      return this;
    }

    /**
     * The number of failed records.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Load failed(long value) {
      put("failed", value);
      return this;
    }

    /**
     * The number of acknowledged records that are missing from the leader's log.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Load lost(long value) {
      put("lost", value);
      return this;
    }
  }

  /** A {@code member} line, with methods to set its options. */
  public static final class Member extends Expectation {
    private Member(Object... args) {
      super("member", args);
    }

    /**
     * The member's generation or member epoch; -1 if it has none.
     *
     * @param value an integer
     * @return this line
     */
    public Member generation(long value) {
      put("generation", value);
      return this;
    }

    /**
     * Whether the member is the group leader.
     *
     * @param value true or false
     * @return this line
     */
    public Member leads(boolean value) {
      put("leads", value);
      return this;
    }

    /**
     * The coordinator known to the member.
     *
     * @param value a node id, or none
     * @return this line
     */
    public Member coordinator(int value) {
      put("coordinator", value);
      return this;
    }

    /**
     * The coordinator known to the member.
     *
     * @param value a node id, or none
     * @return this line
     */
    public Member coordinator(String value) {
      put("coordinator", Values.node(value));
      return this;
    }

    /**
     * The assigned partitions, such as "t-0 t-1", or none.
     *
     * @param value a string
     * @return this line
     */
    public Member assigned(String value) {
      put("assigned", value);
      return this;
    }
  }

  /** A {@code acquired} line, with methods to set its options. */
  public static final class Acquired extends Expectation {
    private Acquired(Object... args) {
      super("acquired", args);
    }

    /**
     * The partition; optional if the scenario has only one.
     *
     * @param value a partition, such as t-0
     * @return this line
     */
    public Acquired of(String value) {
      put("of", value);
      return this;
    }

    /**
     * The delivery count of each record, across all consumers.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Acquired deliveries(long value) {
      put("deliveries", value);
      return this;
    }
  }

  /** A {@code partition} line, with methods to set its options. */
  public static final class Partition extends Expectation {
    private Partition(Object... args) {
      super("partition", args);
    }

    /**
     * The leader's node id.
     *
     * @param value a node id, or none
     * @return this line
     */
    public Partition leader(int value) {
      put("leader", value);
      return this;
    }

    /**
     * The leader's node id.
     *
     * @param value a node id, or none
     * @return this line
     */
    public Partition leader(String value) {
      put("leader", Values.node(value));
      return this;
    }

    /**
     * The leader epoch.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Partition leaderEpoch(long value) {
      put("leader-epoch", value);
      return this;
    }

    /**
     * The partition epoch.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Partition partitionEpoch(long value) {
      put("partition-epoch", value);
      return this;
    }

    /**
     * The in-sync replicas, in any order.
     *
     * @param value node ids, such as "1,2,3", or none
     * @return this line
     */
    public Partition isr(String value) {
      put("isr", Values.node(value));
      return this;
    }

    /**
     * The in-sync replicas, in any order.
     *
     * @param ids node ids, or no arguments for an empty list
     * @return this line
     */
    public Partition isr(int... ids) {
      put("isr", Values.nodes(ids));
      return this;
    }

    /**
     * The eligible leader replicas, in any order.
     *
     * @param value node ids, such as "1,2,3", or none
     * @return this line
     */
    public Partition elr(String value) {
      put("elr", Values.node(value));
      return this;
    }

    /**
     * The eligible leader replicas, in any order.
     *
     * @param ids node ids, or no arguments for an empty list
     * @return this line
     */
    public Partition elr(int... ids) {
      put("elr", Values.nodes(ids));
      return this;
    }

    /**
     * The last known leader, which is kept while the ISR and ELR are empty.
     *
     * @param value a node id, or none
     * @return this line
     */
    public Partition lastKnownLeader(int value) {
      put("last-known-leader", value);
      return this;
    }

    /**
     * The last known leader, which is kept while the ISR and ELR are empty.
     *
     * @param value a node id, or none
     * @return this line
     */
    public Partition lastKnownLeader(String value) {
      put("last-known-leader", Values.node(value));
      return this;
    }

    /**
     * The replicas in assignment order, starting with the preferred leader.
     *
     * @param value node ids, such as "1,2,3", or none
     * @return this line
     */
    public Partition replicas(String value) {
      put("replicas", Values.node(value));
      return this;
    }

    /**
     * The replicas in assignment order, starting with the preferred leader.
     *
     * @param ids node ids, or no arguments for an empty list
     * @return this line
     */
    public Partition replicas(int... ids) {
      put("replicas", Values.nodes(ids));
      return this;
    }

    /**
     * The replicas that a reassignment is adding.
     *
     * @param value node ids, such as "1,2,3", or none
     * @return this line
     */
    public Partition adding(String value) {
      put("adding", Values.node(value));
      return this;
    }

    /**
     * The replicas that a reassignment is adding.
     *
     * @param ids node ids, or no arguments for an empty list
     * @return this line
     */
    public Partition adding(int... ids) {
      put("adding", Values.nodes(ids));
      return this;
    }

    /**
     * The replicas that a reassignment is removing.
     *
     * @param value node ids, such as "1,2,3", or none
     * @return this line
     */
    public Partition removing(String value) {
      put("removing", Values.node(value));
      return this;
    }

    /**
     * The replicas that a reassignment is removing.
     *
     * @param ids node ids, or no arguments for an empty list
     * @return this line
     */
    public Partition removing(int... ids) {
      put("removing", Values.nodes(ids));
      return this;
    }

    /**
     * Whether the leader is recovering from an unclean election.
     *
     * @param value true or false
     * @return this line
     */
    public Partition recovering(boolean value) {
      put("recovering", value);
      return this;
    }

    /**
     * The leader's log end offset.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Partition logEnd(long value) {
      put("log-end", value);
      return this;
    }

    /**
     * The leader's high watermark.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Partition highWatermark(long value) {
      put("high-watermark", value);
      return this;
    }

    /**
     * The leader's last stable offset: the start of the first open transaction, or else the high watermark.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Partition lastStableOffset(long value) {
      put("last-stable-offset", value);
      return this;
    }
  }

  /** A {@code replica} line, with methods to set its options. */
  public static final class Replica extends Expectation {
    private Replica(Object... args) {
      super("replica", args);
    }

    /**
     * The partition; optional if the scenario has only one.
     *
     * @param value a partition, such as t-0
     * @return this line
     */
    public Replica of(String value) {
      put("of", value);
      return this;
    }

    /**
     * The log start offset.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Replica logStart(long value) {
      put("log-start", value);
      return this;
    }

    /**
     * The log end offset.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Replica logEnd(long value) {
      put("log-end", value);
      return this;
    }

    /**
     * The replica's high watermark.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Replica highWatermark(long value) {
      put("high-watermark", value);
      return this;
    }

    /**
     * The replica's last stable offset: the start of the first open transaction, or else the high watermark.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Replica lastStableOffset(long value) {
      put("last-stable-offset", value);
      return this;
    }

    /**
     * The leader epoch known to this broker.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Replica leaderEpoch(long value) {
      put("leader-epoch", value);
      return this;
    }

    /**
     * The leader epoch cache as {@code epoch@offset} entries, such as "0@0 1@10".
     *
     * @param value a string
     * @return this line
     */
    public Replica epochs(String value) {
      put("epochs", value);
      return this;
    }

    /**
     * Whether the broker is running and hosts the replica.
     *
     * @param value true or false
     * @return this line
     */
    public Replica hosted(boolean value) {
      put("hosted", value);
      return this;
    }
  }

  /** A {@code log} line, with methods to set its options. */
  public static final class Log extends Expectation {
    private Log(Object... args) {
      super("log", args);
    }

    /**
     * The partition; optional if the scenario has only one.
     *
     * @param value a partition, such as t-0
     * @return this line
     */
    public Log of(String value) {
      put("of", value);
      return this;
    }

    /**
     * Compare only the records from this offset on (default: the log start offset).
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Log from(long value) {
      put("from", value);
      return this;
    }
  }

  /** A {@code same-logs} line, with methods to set its options. */
  public static final class SameLogs extends Expectation {
    private SameLogs(Object... args) {
      super("same-logs", args);
    }

    /**
     * The partition; optional if the scenario has only one.
     *
     * @param value a partition, such as t-0
     * @return this line
     */
    public SameLogs of(String value) {
      put("of", value);
      return this;
    }
  }

  /** A {@code result} line, with methods to set its options. */
  public static final class Result extends Expectation {
    private Result(Object... args) {
      super("result", args);
    }

    /**
     * The expected error: NONE for success, or PENDING if there is no result yet.
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public Result error(String value) {
      put("error", value);
      return this;
    }

    /**
     * The offset returned for the first record; the other records must follow consecutively.
     *
     * @param value an integer
     * @return this line
     */
    public Result offset(long value) {
      put("offset", value);
      return this;
    }

    /**
     * The throttle time in the response; 0s if the producer was not throttled.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Result throttle(String value) {
      put("throttle", value);
      return this;
    }

    /**
     * The throttle time in the response; 0s if the producer was not throttled.
     *
     * @param value a duration, such as 30s or 250ms
     * @return this line
     */
    public Result throttle(Duration value) {
      put("throttle", Values.time(value));
      return this;
    }
  }

  /** A {@code consumed} line, with methods to set its options. */
  public static final class Consumed extends Expectation {
    private Consumed(Object... args) {
      super("consumed", args);
    }

    /**
     * The partition; optional if the scenario has only one.
     *
     * @param value a partition, such as t-0
     * @return this line
     */
    public Consumed of(String value) {
      put("of", value);
      return this;
    }

    /**
     * The error that the last {@code consume} ended with.
     *
     * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
     * @return this line
     */
    public Consumed error(String value) {
      put("error", value);
      return this;
    }
  }

  /** A {@code lost} line, with methods to set its options. */
  public static final class Lost extends Expectation {
    private Lost(Object... args) {
      super("lost", args);
    }

    /**
     * The partition; optional if the scenario has only one.
     *
     * @param value a partition, such as t-0
     * @return this line
     */
    public Lost of(String value) {
      put("of", value);
      return this;
    }
  }

  /** A {@code duplicated} line, with methods to set its options. */
  public static final class Duplicated extends Expectation {
    private Duplicated(Object... args) {
      super("duplicated", args);
    }

    /**
     * The partition; optional if the scenario has only one.
     *
     * @param value a partition, such as t-0
     * @return this line
     */
    public Duplicated of(String value) {
      put("of", value);
      return this;
    }
  }

  /** A {@code skipped} line, with methods to set its options. */
  public static final class Skipped extends Expectation {
    private Skipped(Object... args) {
      super("skipped", args);
    }

    /**
     * The partition; optional if the scenario has only one.
     *
     * @param value a partition, such as t-0
     * @return this line
     */
    public Skipped of(String value) {
      put("of", value);
      return this;
    }
  }

  /** A {@code redelivered} line, with methods to set its options. */
  public static final class Redelivered extends Expectation {
    private Redelivered(Object... args) {
      super("redelivered", args);
    }

    /**
     * The partition; optional if the scenario has only one.
     *
     * @param value a partition, such as t-0
     * @return this line
     */
    public Redelivered of(String value) {
      put("of", value);
      return this;
    }
  }

  /** A {@code broker} line, with methods to set its options. */
  public static final class Broker extends Expectation {
    private Broker(Object... args) {
      super("broker", args);
    }

    /**
     * Whether the broker's process is running.
     *
     * @param value true or false
     * @return this line
     */
    public Broker up(boolean value) {
      put("up", value);
      return this;
    }

    /**
     * Whether the controller has fenced the broker.
     *
     * @param value true or false
     * @return this line
     */
    public Broker fenced(boolean value) {
      put("fenced", value);
      return this;
    }

    /**
     * Whether the broker is registered with the controller.
     *
     * @param value true or false
     * @return this line
     */
    public Broker registered(boolean value) {
      put("registered", value);
      return this;
    }

    /**
     * Whether the broker is in controlled shutdown.
     *
     * @param value true or false
     * @return this line
     */
    public Broker shuttingDown(boolean value) {
      put("shutting-down", value);
      return this;
    }

    /**
     * The number of partitions that the broker leads, without those of internal topics.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Broker leads(long value) {
      put("leads", value);
      return this;
    }
  }

  /** A {@code controller} line, with methods to set its options. */
  public static final class Controller extends Expectation {
    private Controller(Object... args) {
      super("controller", args);
    }

    /**
     * Whether the controller's process is running.
     *
     * @param value true or false
     * @return this line
     */
    public Controller up(boolean value) {
      put("up", value);
      return this;
    }

    /**
     * Whether it is the active controller.
     *
     * @param value true or false
     * @return this line
     */
    public Controller active(boolean value) {
      put("active", value);
      return this;
    }

    /**
     * The Raft state: Unattached, Prospective, Candidate, Leader, Follower or Resigned.
     *
     * @param value a string
     * @return this line
     */
    public Controller state(String value) {
      put("state", value);
      return this;
    }

    /**
     * The quorum epoch known to this controller.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Controller epoch(long value) {
      put("epoch", value);
      return this;
    }

    /**
     * The quorum leader known to this controller.
     *
     * @param value a node id, or none
     * @return this line
     */
    public Controller leader(int value) {
      put("leader", value);
      return this;
    }

    /**
     * The quorum leader known to this controller.
     *
     * @param value a node id, or none
     * @return this line
     */
    public Controller leader(String value) {
      put("leader", Values.node(value));
      return this;
    }

    /**
     * The end offset of its metadata log.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Controller logEnd(long value) {
      put("log-end", value);
      return this;
    }

    /**
     * The high watermark of its metadata log.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Controller highWatermark(long value) {
      put("high-watermark", value);
      return this;
    }
  }

  /** A {@code topic} line, with methods to set its options. */
  public static final class Topic extends Expectation {
    private Topic(Object... args) {
      super("topic", args);
    }

    /**
     * Whether the topic exists.
     *
     * @param value true or false
     * @return this line
     */
    public Topic exists(boolean value) {
      put("exists", value);
      return this;
    }

    /**
     * The number of partitions.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Topic partitions(long value) {
      put("partitions", value);
      return this;
    }

    /**
     * The minimum number of committed records in all partitions.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Topic minRecords(long value) {
      put("min-records", value);
      return this;
    }
  }

  /** A {@code group} line, with methods to set its options. */
  public static final class Group extends Expectation {
    private Group(Object... args) {
      super("group", args);
    }

    /**
     * The group state: Empty, PreparingRebalance, CompletingRebalance, Stable, Dead, Assigning, Reconciling or
     * NotReady.
     *
     * @param value a string
     * @return this line
     */
    public Group state(String value) {
      put("state", value);
      return this;
    }

    /**
     * The group's generation.
     *
     * @param value an integer
     * @return this line
     */
    public Group generation(long value) {
      put("generation", value);
      return this;
    }

    /**
     * The number of members.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Group members(long value) {
      put("members", value);
      return this;
    }

    /**
     * The broker that coordinates the group.
     *
     * @param value a node id
     * @return this line
     */
    public Group coordinator(int value) {
      put("coordinator", value);
      return this;
    }

    /**
     * Whether the group has committed every acknowledged record.
     *
     * @param value true or false
     * @return this line
     */
    public Group caughtUp(boolean value) {
      put("caught-up", value);
      return this;
    }
  }

  /** A {@code fired} line, with methods to set its options. */
  public static final class Fired extends Expectation {
    private Fired(Object... args) {
      super("fired", args);
    }

    /**
     * The exact number of times (default: at least once).
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Fired times(long value) {
      put("times", value);
      return this;
    }
  }

  /** A {@code happened} line, with methods to set its options. */
  public static final class Happened extends Expectation {
    private Happened(Object... args) {
      super("happened", args);
    }

    /**
     * Match only events about this partition.
     *
     * @param value a partition, such as t-0
     * @return this line
     */
    public Happened of(String value) {
      put("of", value);
      return this;
    }

    /**
     * Match only events on this node.
     *
     * @param value a node id
     * @return this line
     */
    public Happened node(int value) {
      put("node", value);
      return this;
    }

    /**
     * The exact number of matching events (default: at least one).
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Happened times(long value) {
      put("times", value);
      return this;
    }
  }

  /** A {@code never} line, with methods to set its options. */
  public static final class Never extends Expectation {
    private Never(Object... args) {
      super("never", args);
    }

    /**
     * Match only events about this partition.
     *
     * @param value a partition, such as t-0
     * @return this line
     */
    public Never of(String value) {
      put("of", value);
      return this;
    }

    /**
     * Match only events on this node.
     *
     * @param value a node id
     * @return this line
     */
    public Never node(int value) {
      put("node", value);
      return this;
    }
  }
}
