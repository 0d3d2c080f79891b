package klamm;

import java.time.Duration;
import java.util.List;

/**
 * A query for trace events: {@code klamm.trace().kind("LeaderElected").topic("orders").events()}.
 */
public final class Trace {
  private final Api api;
  private final StringBuilder query = new StringBuilder("/v1/trace?");

  Trace(Api api) {
    this.api = api;
  }

  /**
   * Filters by event kind.
   *
   * @param kind such as {@code LeaderElected} or {@code IsrChanged}
   * @return this query
   */
  public Trace kind(String kind) {
    return only("kind", kind);
  }

  /**
   * Filters by the node that emitted the event.
   *
   * @param id the node id
   * @return this query
   */
  public Trace node(int id) {
    return only("node", id);
  }

  /**
   * Filters by topic.
   *
   * @param name the name
   * @return this query
   */
  public Trace topic(String name) {
    return only("topic", name);
  }

  /**
   * Filters by partition.
   *
   * @param topic the topic
   * @param partition the partition index
   * @return this query
   */
  public Trace partition(String topic, int partition) {
    return topic(topic).only("partition", partition);
  }

  /**
   * Selects only events after the given one.
   *
   * @param event the event
   * @return this query
   */
  public Trace after(Event event) {
    return only("after", event.id());
  }

  /**
   * Returns the matching events.
   *
   * @return the events in chronological order; the cluster retains only the most recent ones
   */
  public List<Event> events() {
    return api.lines(query.toString()).stream().map(Event::of).toList();
  }

  private Trace only(String name, Object value) {
    query.append(name).append('=').append(Api.part(value.toString())).append('&');
    return this;
  }

  /**
   * A trace event: a decision made by a node.
   *
   * @param id the event ID, which increases with each event
   * @param cause the ID of the event that caused this one, or -1
   * @param at the cluster time of the event
   * @param node the node that emitted the event, or -1
   * @param kind the event kind
   * @param topic the affected topic, or null
   * @param partition the affected partition, or -1
   * @param text a human-readable description
   */
  public record Event(
      long id, long cause, Duration at, int node, String kind, String topic, int partition, String text) {
    private static Event of(Json event) {
      return new Event(
          event.get("id").number(),
          event.get("cause").number(),
          Duration.ofNanos(event.get("at").number()),
          event.get("node").id(),
          event.get("kind").text(),
          event.get("topic").text(),
          event.get("partition").id(),
          event.get("text").text());
    }
  }
}
