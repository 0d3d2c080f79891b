package klamm;

import java.time.Duration;
import java.util.Arrays;
import java.util.stream.Collectors;

/** Converts Java values to scenario syntax. */
final class Values {
  private Values() {}

  /** Formats a duration. */
  static String time(Duration time) {
    return time.toNanosPart() % 1_000_000 == 0 ? time.toMillis() + "ms" : time.toNanos() + "ns";
  }

  /** Formats node IDs: a number for one, a comma-separated string for several. */
  static Object nodes(int... ids) {
    if (ids.length == 1) {
      return ids[0];
    }
    return ids.length == 0 ? "none" : Arrays.stream(ids).mapToObj(String::valueOf).collect(Collectors.joining(","));
  }

  /** Converts a numeric node ID to a number. Other strings are unchanged. */
  static Object node(String text) {
    return text.matches("\\d{1,9}") ? (Object) Integer.valueOf(text) : text;
  }

  /** Applies {@link #node(String)} to each string. */
  static Object[] nodes(String... texts) {
    return Arrays.stream(texts).map(Values::node).toArray();
  }
}
