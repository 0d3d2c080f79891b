package klamm;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;

/** Registers a schema through the Schema Registry's REST API. */
final class SchemaRegistration {
  private static final String ERROR = "SCHEMA_REGISTRY_ERROR";

  private SchemaRegistration() {}

  /** Returns the schema's id. {@code credentials} is {@code USER:PASSWORD}, or null. */
  static int register(Klamm klamm, String credentials, String subject, String schema, SchemaType type) {
    String url = klamm.schemaRegistryUrl();
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(url + "/subjects/" + Api.part(subject) + "/versions"))
            .timeout(Duration.ofSeconds(klamm.api().timeoutSeconds()))
            .header("Content-Type", "application/vnd.schemaregistry.v1+json")
            .POST(BodyPublishers.ofString(Json.write(Map.of("schema", schema, "schemaType", type.name()))));
    if (credentials != null) {
      request.header(
          "Authorization", "Basic " + Base64.getEncoder().encodeToString(credentials.getBytes(StandardCharsets.UTF_8)));
    }
    String problem = "cannot register the schema under the subject " + subject + ": ";
    HttpResponse<String> response;
    Json body;
    try {
      response = Api.HTTP.send(request.build(), BodyHandlers.ofString());
      body = Json.read(response.body());
    } catch (IOException | IllegalArgumentException e) {
      throw new KlammException(ERROR, problem + "no valid response from the Schema Registry at " + url + ": " + e, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new KlammException("INTERRUPTED", "the test was interrupted while waiting for the Schema Registry", e);
    }
    if (response.statusCode() >= 400) {
      String message = Objects.requireNonNullElse(body.get("message").text(), response.body());
      throw new KlammException(ERROR, problem + "status " + response.statusCode() + ", " + message);
    }
    return body.get("id").id();
  }
}
