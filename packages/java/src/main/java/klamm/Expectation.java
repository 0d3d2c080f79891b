package klamm;

/** An assertion about the cluster. {@link Expected} has the factory methods. */
public class Expectation extends Line {
  Expectation(String keyword, Object... args) {
    super(keyword, args);
  }
}
