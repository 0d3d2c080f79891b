package klamm;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The range of Kafka releases that klamm emulates. */
final class KafkaVersions {
  private static final Pattern RELEASE = Pattern.compile("(\\d{1,3})\\.(\\d{1,2})(\\D.*)?");
  // Each is 100 * major + minor.
  private static final int OLDEST = 303;
  private static final int LAST_OF_KAFKA_3 = 309;
  private static final int LATEST = 404;

  private KafkaVersions() {}

  /** Returns the supported release that is closest to this one, or empty if that is the latest. */
  static Optional<String> closest(String release) {
    Matcher parts = RELEASE.matcher(release);
    if (!parts.matches()) {
      return Optional.empty();
    }
    int given = 100 * Integer.parseInt(parts.group(1)) + Integer.parseInt(parts.group(2));
    int closest = given < 400 ? Math.max(OLDEST, Math.min(given, LAST_OF_KAFKA_3)) : given;
    return closest < LATEST ? Optional.of(closest / 100 + "." + closest % 100) : Optional.empty();
  }
}
