package klamm;

import java.time.Duration;
import java.util.List;

/** An injected fault. It stays in effect until it is healed. */
public final class Fault {
  private final Api api;
  private final int id;

  private Fault(Api api, Json fault) {
    this.api = api;
    this.id = fault.get("id").id();
  }

  static List<Fault> inject(Api api, Step step) {
    return api.inject(step).stream().map(fault -> new Fault(api, fault)).toList();
  }

  /**
   * Returns the number of times the fault has fired.
   *
   * @return 0 if it has not fired yet
   */
  public long fired() {
    return state().get("fired").number();
  }

  /**
   * Returns the number of messages that the fault currently holds.
   *
   * @return the number of messages that healing would release
   */
  public int held() {
    return state().get("held").id();
  }

  /**
   * Returns whether the fault can still fire.
   *
   * @return false once it is healed or has reached its limit
   */
  public boolean armed() {
    return state().get("armed").flag();
  }

  /** Waits until the fault has fired, for up to 30 seconds. */
  public void waitUntilFired() {
    waitUntilFired(1, Klamm.DEFAULT_TIMEOUT);
  }

  /**
   * Waits until the fault has fired a number of times.
   *
   * @param times the minimum number of times
   * @param timeout the maximum real time to wait
   * @throws KlammException after the timeout, with the reason why the fault has not fired
   */
  public void waitUntilFired(int times, Duration timeout) {
    api.get("/v1/faults/" + id + "/fired?times=" + times + "&timeout=" + Values.time(timeout));
  }

  /** Removes the fault and releases the messages that it holds. */
  public void heal() {
    api.delete("/v1/faults/" + id);
  }

  /** Describes the fault and how often it has fired. */
  @Override
  public String toString() {
    Json now = state();
    return now.get("text").text() + " (fired: " + now.get("fired").number() + ")";
  }

  private Json state() {
    return api.get("/v1/faults/" + id);
  }
}
