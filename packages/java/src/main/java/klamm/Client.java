package klamm;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicBoolean;

/** This package's version and logger. */
final class Client {
  /** The version of this package. */
  static final String VERSION = version();

  private static final AtomicBoolean WARNED = new AtomicBoolean();

  private Client() {}

  /** Warns, once per process, if the binary has a different version. */
  static void checkVersion(String binary) {
    String warning = warning(binary);
    if (warning != null && WARNED.compareAndSet(false, true)) {
      warn(warning);
    }
  }

  /** Logs a warning with the logger named {@code klamm}. */
  static void warn(String message) {
    System.getLogger("klamm").log(System.Logger.Level.WARNING, message);
  }

  /** Returns the version mismatch warning, or null if the versions match. */
  static String warning(String binary) {
    if (VERSION.equals(binary)) {
      return null;
    }
    return "the klamm binary has version "
        + binary
        + ", and klamm-junit5 has "
        + VERSION
        + ": steps that only one of them supports will fail. Use klamm-junit5 "
        + binary
        + ", or a binary of version "
        + VERSION
        + " (set KLAMM to its path)";
  }

  private static String version() {
    try (InputStream in = Client.class.getResourceAsStream("/klamm/client.properties")) {
      Properties properties = new Properties();
      properties.load(in);
      return properties.getProperty("version");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
