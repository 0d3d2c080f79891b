package klamm;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** Waits for the records of a topic, and reads each of them once. */
final class RecordWait {
  private static final Comparator<TopicRecord> LOG_ORDER =
      Comparator.comparingInt(TopicRecord::partition).thenComparingLong(TopicRecord::offset);

  private RecordWait() {}

  /** Returns at least {@code count} records that meet the condition, which is null to accept all. */
  static List<TopicRecord> await(
      Api api, String topic, int count, Predicate<? super TopicRecord> condition, Duration timeout) {
    Map<String, Object> poll =
        new HashMap<>(Map.of("count", count, "has_condition", condition != null, "timeout", Values.time(timeout)));
    List<TopicRecord> matches = new ArrayList<>();
    while (true) {
      poll.put("matched", matches.size());
      Json page = api.query("/v1/topics/" + Api.part(topic) + "/poll", poll);
      for (Json json : page.get("records").list()) {
        TopicRecord record = new TopicRecord(json);
        if (condition == null || condition.test(record)) {
          matches.add(record);
        }
      }
      if (page.get("complete").flag() && matches.size() >= count) {
        return matches.stream().sorted(LOG_ORDER).toList();
      }
      poll.put("cursor", page.get("cursor").text());
    }
  }
}
