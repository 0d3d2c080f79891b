package klamm;

/** A condition to wait for. */
@FunctionalInterface
public interface Condition {
  /**
   * Evaluates the condition.
   *
   * @return true if the condition is met
   * @throws Exception if evaluation fails; this aborts the wait, unless klamm rejected a request
   */
  boolean holds() throws Exception;

  /**
   * Like {@link #holds()}, but wraps checked exceptions.
   *
   * @return true if the condition is met
   */
  default boolean test() {
    try {
      return holds();
    } catch (RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new IllegalStateException("the condition failed: " + e, e);
    }
  }
}
