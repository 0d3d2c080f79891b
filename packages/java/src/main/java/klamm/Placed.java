// Generated from the scenario grammar by `cargo xtask codegen packages`. Do not edit.
package klamm;

/** The replica placement of partitions, for {@link Steps#createTopic}. */
public final class Placed {
  private Placed() {}

  /**
   * Assigns the replicas of one partition.
   *
   * @param index a non-negative integer
   * @return the line
   */
  public static Partition partition(long index) {
    return new Partition(index);
  }

  /** A {@code partition} line, with methods to set its options. */
  public static final class Partition extends Placement {
    private Partition(Object... args) {
      super("partition", args);
    }

    /**
     * The replicas, starting with the preferred leader.
     *
     * @param value node ids, such as "1,2,3", or none
     * @return this line
     */
    public Partition replicas(String value) {
      put("replicas", Values.node(value));
      return this;
    }

    /**
     * The replicas, starting with the preferred leader.
     *
     * @param ids node ids, or no arguments for an empty list
     * @return this line
     */
    public Partition replicas(int... ids) {
      put("replicas", Values.nodes(ids));
      return this;
    }
  }
}
