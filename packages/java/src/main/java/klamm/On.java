// Generated from the scenario grammar by `cargo xtask codegen packages`. Do not edit.
package klamm;

import java.time.Duration;

/**
 * A request fault builder: {@code on("Produce").topic("orders").nth(1).dropResponse()}. Add filters, then call an
 * action, which injects the fault immediately.
 */
public final class On extends RequestQuery {
  On(Api api, String name) {
    super(api, name);
  }

  /**
   * Match requests from {@code clients}, {@code nodes}, {@code any} or one node id (default: {@code clients} for
   * Fetch, otherwise {@code any}).
   *
   * @param value a string
   * @return this builder
   */
  public On from(int value) {
    put("from", value);
    return this;
  }

  /**
   * Match requests from {@code clients}, {@code nodes}, {@code any} or one node id (default: {@code clients} for
   * Fetch, otherwise {@code any}).
   *
   * @param value a string
   * @return this builder
   */
  public On from(String value) {
    put("from", Values.node(value));
    return this;
  }

  /**
   * Match requests sent to this node.
   *
   * @param value a node id
   * @return this builder
   */
  public On to(int value) {
    put("to", value);
    return this;
  }

  /**
   * Match requests with this client.id.
   *
   * @param value a name
   * @return this builder
   */
  public On client(String value) {
    put("client", value);
    return this;
  }

  /**
   * Match requests that name this group, such as JoinGroup and OffsetCommit.
   *
   * @param value a name
   * @return this builder
   */
  public On group(String value) {
    put("group", value);
    return this;
  }

  /**
   * Match requests for this topic.
   *
   * @param value a name
   * @return this builder
   */
  public On topic(String value) {
    put("topic", value);
    return this;
  }

  /**
   * Match requests for this partition.
   *
   * @param topic the topic name
   * @param partition the partition index, starting at 0
   * @return this builder
   */
  public On partition(String topic, int partition) {
    put("of", topic + "-" + partition);
    return this;
  }

  /**
   * Affect only the nth matching request, counting from 1.
   *
   * @param value a non-negative integer
   * @return this builder
   */
  public On nth(long value) {
    put("nth", value);
    return this;
  }

  /**
   * Skip this many matching requests first.
   *
   * @param value a non-negative integer
   * @return this builder
   */
  public On skip(long value) {
    put("skip", value);
    return this;
  }

  /**
   * Affect only this many matching requests (default: all).
   *
   * @param value a non-negative integer
   * @return this builder
   */
  public On first(long value) {
    put("first", value);
    return this;
  }

  /**
   * Affect each matching request with this probability.
   *
   * @param value a number from 0 to 1
   * @return this builder
   */
  public On chance(double value) {
    put("chance", value);
    return this;
  }

  /**
   * Drop the request without processing it; the connection goes silent.
   *
   * @return the fault
   */
  public Fault drop() {
    return inject("do", "drop");
  }

  /**
   * Process the request but drop the response, like a lost acknowledgement.
   *
   * @return the fault
   */
  public Fault dropResponse() {
    return inject("do", "drop-response");
  }

  /**
   * Hold the request until the fault is healed.
   *
   * @return the fault
   */
  public Fault hold() {
    return inject("do", "hold");
  }

  /**
   * Process the request but hold the response until the fault is healed.
   *
   * @return the fault
   */
  public Fault holdResponse() {
    return inject("do", "hold-response");
  }

  /**
   * Close the connection without processing the request.
   *
   * @return the fault
   */
  public Fault closeBefore() {
    return inject("do", "close-before");
  }

  /**
   * Process the request, then close the connection instead of responding.
   *
   * @return the fault
   */
  public Fault closeAfter() {
    return inject("do", "close-after");
  }

  /**
   * Return this error for the selected resources, without handling them.
   *
   * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
   * @return the fault
   */
  public Fault error(String value) {
    return inject("error", value);
  }

  /**
   * Delay the request by this duration.
   *
   * @param value a duration, such as 30s or 250ms
   * @return the fault
   */
  public Fault delay(String value) {
    return inject("delay", value);
  }

  /**
   * Delay the request by this duration.
   *
   * @param value a duration, such as 30s or 250ms
   * @return the fault
   */
  public Fault delay(Duration value) {
    return inject("delay", Values.time(value));
  }

  /**
   * Delay the response by this duration.
   *
   * @param value a duration, such as 30s or 250ms
   * @return the fault
   */
  public Fault delayResponse(String value) {
    return inject("delay-response", value);
  }

  /**
   * Delay the response by this duration.
   *
   * @param value a duration, such as 30s or 250ms
   * @return the fault
   */
  public Fault delayResponse(Duration value) {
    return inject("delay-response", Values.time(value));
  }

  /**
   * Deliver only this many bytes of the response, then close the connection.
   *
   * @param value a non-negative integer
   * @return the fault
   */
  public Fault truncateResponse(long value) {
    return inject("truncate-response", value);
  }

  /**
   * Flip the byte at this position in the response.
   *
   * @param value a non-negative integer
   * @return the fault
   */
  public Fault corruptResponse(long value) {
    return inject("corrupt-response", value);
  }

  /**
   * Throttle the client for this duration, and report that in the response.
   *
   * @param value a duration, such as 30s or 250ms
   * @return the fault
   */
  public Fault throttle(String value) {
    return inject("throttle", value);
  }

  /**
   * Throttle the client for this duration, and report that in the response.
   *
   * @param value a duration, such as 30s or 250ms
   * @return the fault
   */
  public Fault throttle(Duration value) {
    return inject("throttle", Values.time(value));
  }

  /**
   * A name for the fault, for use with {@code heal} and {@code fired}.
   *
   * @param value a name
   * @return this builder
   */
  public On as(String value) {
    put("as", value);
    return this;
  }

  /**
   * Allow the fault to never fire without failing the test.
   *
   * @return this builder
   */
  public On mayNotFire() {
    put("may-not-fire", true);
    return this;
  }

  /**
   * Handle the request, then return this error, as after a timeout.
   *
   * @param value a Kafka error name, such as NOT_LEADER_OR_FOLLOWER
   * @return the fault
   */
  public Fault errorAfter(String value) {
    return inject("error-after", value);
  }

  /**
   * Match requests that name this transactional id.
   *
   * @param value a name
   * @return this builder
   */
  public On transactionalId(String value) {
    put("transactional-id", value);
    return this;
  }
}
