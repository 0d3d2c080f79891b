package klamm;

/** The replica assignment of a partition. {@link Placed} has the factory methods. */
public class Placement extends Line {
  Placement(String word, Object... args) {
    super(word, args);
  }
}
