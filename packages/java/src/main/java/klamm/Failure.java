package klamm;

import org.opentest4j.AssertionFailedError;

/** Creates assertion errors. */
final class Failure {
  private static final boolean HAS_OPENTEST = isOnClasspath("org.opentest4j.AssertionFailedError");

  private Failure() {}

  /** Returns an error that test frameworks and IDEs recognize as an assertion failure. */
  static AssertionError of(String message) {
    return HAS_OPENTEST ? Opentest.failure(message) : new AssertionError(message);
  }

  static boolean isOnClasspath(String name) {
    try {
      Class.forName(name, false, Failure.class.getClassLoader());
      return true;
    } catch (ClassNotFoundException | LinkageError e) {
      return false;
    }
  }

  /** A separate class, so that it is loaded only if opentest4j is on the classpath. */
  private static final class Opentest {
    static AssertionError failure(String message) {
      return new AssertionFailedError(message);
    }
  }
}
