package klamm;

/** A scenario step: an action or an assertion. {@link Steps} has the factory methods. */
public class Step extends Line {
  Step(String keyword, Object... args) {
    super(keyword, args);
  }
}
