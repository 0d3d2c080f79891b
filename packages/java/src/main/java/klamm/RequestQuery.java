package klamm;

import java.time.Duration;
import java.util.List;

/** The methods of {@link On} that list the matching requests instead of injecting a fault. */
abstract class RequestQuery extends RequestFault {
  private final Api api;

  RequestQuery(Api api, String name) {
    super(api, name);
    this.api = api;
  }

  /**
   * Returns the matching requests that clients have sent in this test.
   *
   * @return the requests, oldest first
   * @throws KlammException if the list would be incomplete
   */
  public List<SentRequest> requests() {
    return waitForRequests(0);
  }

  /**
   * Like {@link #waitForRequests(int, Duration)}, with a timeout of 30 seconds.
   *
   * @param count the minimum number of requests
   * @return all matching requests, oldest first
   */
  public List<SentRequest> waitForRequests(int count) {
    return waitForRequests(count, Klamm.DEFAULT_TIMEOUT);
  }

  /**
   * Waits until clients have sent a number of matching requests in this test.
   *
   * @param count the minimum number of requests
   * @param timeout the maximum real time to wait
   * @return all matching requests, oldest first
   * @throws KlammException after the timeout, or if the list would be incomplete
   */
  public List<SentRequest> waitForRequests(int count, Duration timeout) {
    String path = "/v1/requests?count=" + count + "&timeout=" + Values.time(timeout) + queryParameters();
    return api.get(path).list().stream().map(SentRequest::of).toList();
  }
}
