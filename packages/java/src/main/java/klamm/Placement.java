package klamm;

/** The replica assignment of a partition. {@link Placed} has the factory methods. */
public class Placement extends Line {
  Placement(String keyword, Object... args) {
    super(keyword, args);
  }
}
