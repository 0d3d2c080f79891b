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

/** A client of one cluster's control API. */
final class Api {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).proxy(HttpClient.Builder.NO_PROXY).build();

  private final KlammProcess process;
  private final String address;

  Api(KlammProcess process) {
    this.process = process;
    this.address = process.ready().get("http").text();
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

  Json delete(String path) {
    return Json.read(send("DELETE", path, null));
  }

  /** Runs steps, given as scenario source or as lines. Fails the test if a step fails. */
  void steps(Object steps) {
    assertPassed(post("/v1/steps", Map.of("steps", steps)));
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

  /** Fails the test unless all steps passed. */
  static void assertPassed(Json outcome) {
    if (!outcome.get("held").flag()) {
      throw Failure.of(outcome.get("message").text());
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
    HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(address + path));
    if (body == null) {
      request.method(method, BodyPublishers.noBody());
    } else {
      request.header("Content-Type", "application/json").method(method, BodyPublishers.ofString(Json.write(body)));
    }
    HttpResponse<byte[]> response;
    try {
      response = HTTP.send(request.build(), BodyHandlers.ofByteArray());
    } catch (IOException e) {
      throw new KlammException("CLUSTER_DEAD", process.diagnose(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new KlammException("INTERRUPTED", "the test was interrupted while waiting for klamm", e);
    }
    if (response.statusCode() >= 400) {
      throw rejection(new String(response.body(), StandardCharsets.UTF_8));
    }
    return response.body();
  }

  private static KlammException rejection(String body) {
    Json rejection = Json.read(body);
    return new KlammException(rejection.get("error").text(), rejection.get("message").text());
  }
}
