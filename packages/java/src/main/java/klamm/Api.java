package klamm;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;

/** A client of one cluster's control API. */
final class Api {
  static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).proxy(HttpClient.Builder.NO_PROXY).build();

  /** The requests that wait, or whose duration the caller chooses. They run for as long as the cluster responds. */
  private static final Pattern LONG_REQUESTS =
      Pattern.compile("/v1/(steps|steps/play|clock/advance|tests|records/clear|topics/[^/]*/(poll|produce))");

  private static final String TIMEOUT_VARIABLE = "KLAMM_TIMEOUT_SECONDS";

  private final KlammProcess process;
  private final int timeoutSeconds;
  private final String address;
  private final StepMessages messages = new StepMessages();

  Api(KlammProcess process, int timeoutSeconds) {
    this.timeoutSeconds = timeoutSeconds;
    this.process = process;
    this.address = process.ready().get("http").text();
  }

  /** Returns the timeout of a call, in seconds. */
  static int timeoutSeconds(Map<String, String> environment) {
    String given = environment.getOrDefault(TIMEOUT_VARIABLE, "");
    if (given.isEmpty()) {
      return 60;
    }
    int seconds = given.matches("\\d{1,9}") ? Integer.parseInt(given) : 0;
    if (seconds < 1 || seconds > 86_400) {
      throw new KlammException(
          "START_FAILED", TIMEOUT_VARIABLE + " is set to \"" + given + "\"; expected a whole number from 1 to 86400");
    }
    return seconds;
  }

  int timeoutSeconds() {
    return timeoutSeconds;
  }

  String address() {
    return address;
  }

  Json get(String path) {
    return Json.read(send("GET", path, null));
  }

  /** Returns a JSON Lines response as a list of values. */
  List<Json> lines(String path) {
    return send("GET", path, null).lines().filter(line -> !line.isBlank()).map(Json::read).toList();
  }

  Json post(String path, Map<String, ?> body) {
    return Json.read(send("POST", path, body));
  }

  Json post(String path) {
    return Json.read(send("POST", path, null));
  }

  /** Sends a POST request that changes nothing, so a report does not show it as an action of the test. */
  Json query(String path, Map<String, ?> body) {
    return Json.read(new String(bytes("POST", path, body, null), StandardCharsets.UTF_8));
  }

  Json delete(String path) {
    return Json.read(send("DELETE", path, null));
  }

  /** Runs steps, given as scenario source or as lines. Fails the test if a step fails. */
  void steps(Object steps) {
    check(post("/v1/steps", Map.of("steps", steps)), steps instanceof String);
  }

  /** Like {@link #steps(Object)}, for the steps of the cluster's scenario. */
  void playScenario() {
    check(post("/v1/steps/play"), true);
  }

  private void check(Json outcome, boolean isText) {
    messages.addOrigin(get("/v1/faults").list(), isText);
    if (!outcome.get("passed").flag()) {
      String message = outcome.get("message").text();
      throw Failure.of(isText ? message : StepMessages.withoutScenarioText(outcome));
    }
  }

  /** Runs a fault step, and returns its faults. */
  List<Json> inject(Step step) {
    List<Json> faults = post("/v1/faults", Map.of("step", List.of(step.json()))).list();
    messages.addOrigin(faults, false);
    return faults;
  }

  /** Ends the step session with this request. Fails the test if a fault never fired. */
  void end(String path) {
    Json ended = post(path);
    if (!ended.get("passed").flag()) {
      throw Failure.of(messages.describeUnfired(ended.get("failures").list()));
    }
  }

  /** Resets the cluster, which then reuses the IDs of faults. */
  void reset() {
    post("/v1/reset");
    messages.clearOrigins();
  }

  /** Like {@link #steps(Object)}, but reads the steps from a scenario file. */
  void scenario(Path file) {
    String steps;
    try {
      steps = Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the scenario " + file, e);
    }
    try {
      steps(steps);
    } catch (KlammException e) {
      if (!e.error().equals("INVALID_STEPS")) {
        throw e;
      }
      throw new KlammException(
          e.error(),
          file
              + " is not valid for this cluster, so no step was run. If the file configures its own cluster, run"
              + " it with: klamm scenario run "
              + file
              + "\n"
              + e.getMessage(),
          e);
    }
  }

  /** Encodes a name as a URL path segment. */
  static String part(String name) {
    return URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
  }

  private String send(String method, String path, Object body) {
    return new String(bytes(method, path, body), StandardCharsets.UTF_8);
  }

  /** Sends a request and returns the raw response body. */
  byte[] bytes(String method, String path, Object body) {
    boolean isAction = !method.equals("GET") && process.reports() && Report.isEnabled(System.getenv());
    return bytes(method, path, body, isAction ? new Throwable() : null);
  }

  /**
   * Sends a request and returns the raw response body.
   *
   * @param origin has the line of the test that the request belongs to in its stack trace, or is null
   */
  byte[] bytes(String method, String path, Object body, Throwable origin) {
    HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(address + path));
    if (origin != null) {
      Source.of(origin.getStackTrace()).ifPresent(source -> request.header(Source.HEADER, source.encode()));
    }
    if (body == null) {
      request.method(method, BodyPublishers.noBody());
    } else {
      request.header("Content-Type", "application/json").method(method, BodyPublishers.ofString(Json.write(body)));
    }
    boolean isLong = LONG_REQUESTS.matcher(path).matches() || path.contains("timeout=");
    HttpResponse<byte[]> response = exchange(request.build(), isLong);
    if (response.statusCode() >= 400) {
      throw rejection(new String(response.body(), StandardCharsets.UTF_8), body);
    }
    return response.body();
  }

  private HttpResponse<byte[]> exchange(HttpRequest request, boolean isLong) {
    // `sendAsync` would complete its future on the common pool.
    Future<HttpResponse<byte[]>> response = Background.submit(() -> HTTP.send(request, BodyHandlers.ofByteArray()));
    try {
      while (true) {
        try {
          return response.get(timeoutSeconds, TimeUnit.SECONDS);
        } catch (TimeoutException e) {
          if (!isLong) {
            String within = "within " + timeoutSeconds + " s (set " + TIMEOUT_VARIABLE + " to wait longer)";
            throw new KlammException("CLUSTER_DEAD", "the cluster did not respond " + within, e);
          }
          get("/v1/cluster");
        }
      }
    } catch (ExecutionException e) {
      throw new KlammException("CLUSTER_DEAD", process.diagnose(), e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new KlammException("INTERRUPTED", "the test was interrupted while waiting for klamm", e);
    } finally {
      response.cancel(true);
    }
  }

  private static KlammException rejection(String response, Object request) {
    Json rejection = Json.read(response);
    String message = rejection.get("message").text();
    if (request instanceof Map<?, ?> fields && (fields.containsKey("step") || fields.get("steps") instanceof List)) {
      message = StepMessages.withoutScenarioText(rejection);
    }
    return new KlammException(rejection.get("error").text(), message);
  }
}
