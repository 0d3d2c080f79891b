// Generated from the scenario grammar by `cargo xtask codegen packages`. Do not edit.
package klamm;

/** The data that survives a power loss, for {@link Steps#powerLoss}. */
public final class Kept {
  private Kept() {}

  /**
   * Specifies the records of a partition that survive the power loss: those below an offset.
   *
   * @param partition a partition, such as t-0
   * @return the line
   */
  public static Survives survives(String partition) {
    return new Survives(partition);
  }

  /** A {@code survives} line, with methods to set its options. */
  public static final class Survives extends Keep {
    private Survives(Object... args) {
      super("survives", args);
    }

    /**
     * The first offset that is lost.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Survives below(long value) {
      put("below", value);
      return this;
    }

    /**
     * Also keep this many bytes of the next batch, to simulate a torn write.
     *
     * @param value a non-negative integer
     * @return this line
     */
    public Survives tornBytes(long value) {
      put("torn-bytes", value);
      return this;
    }
  }
}
