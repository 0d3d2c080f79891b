package klamm;

/** The part of a partition that survives a power loss. {@link Kept} has the factory methods. */
public class Keep extends Line {
  Keep(String keyword, Object... args) {
    super(keyword, args);
  }
}
