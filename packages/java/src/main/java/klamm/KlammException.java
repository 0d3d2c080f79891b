package klamm;

/** Thrown when klamm rejects a request or a cluster fails to start. */
public final class KlammException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** The error name. */
  private final String error;

  KlammException(String error, String message) {
    this(error, message, null);
  }

  KlammException(String error, String message, Throwable cause) {
    super(message + " (" + error + ")", cause);
    this.error = error;
  }

  /**
   * Returns the error name, which is Kafka's if there is one.
   *
   * @return such as {@code UNKNOWN_TOPIC_OR_PARTITION}
   */
  public String error() {
    return error;
  }
}
