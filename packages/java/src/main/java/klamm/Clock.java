package klamm;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;

/** The cluster's clock. By default it follows real time. */
public final class Clock {
  private final Api api;

  Clock(Api api) {
    this.api = api;
  }

  /**
   * Advances the clock immediately. Timers that become due fire in order, each at its scheduled
   * time.
   *
   * @param time a duration with a unit, such as {@code 10s} or {@code 250ms}
   */
  public void advance(String time) {
    api.post("/v1/clock/advance", Map.of("by", time));
  }

  /**
   * Advances the clock immediately. Timers that become due fire in order, each at its scheduled
   * time.
   *
   * @param time the duration to advance by
   */
  public void advance(Duration time) {
    advance(Values.time(time));
  }

  /** Pauses the clock. Requests are still served. */
  public void pause() {
    api.post("/v1/clock/pause");
  }

  /** Resumes a paused clock. */
  public void resume() {
    api.post("/v1/clock/resume");
  }

  /**
   * Sets the speed of the clock.
   *
   * @param factor a multiple of real time, greater than 0
   */
  public void scale(double factor) {
    api.post("/v1/clock/scale", Map.of("scale", factor));
  }

  /**
   * Returns the cluster time since the cluster started.
   *
   * @return the elapsed time, including advances
   */
  public Duration elapsed() {
    return Duration.ofNanos(Math.round(api.get("/v1/clock").get("elapsed_ms").real() * 1e6));
  }

  /**
   * Returns the cluster's wall-clock time.
   *
   * @return the timestamp that new records get
   */
  public Instant now() {
    return Instant.ofEpochMilli(api.get("/v1/clock").get("time_ms").number());
  }
}
