package klamm;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/** Rewrites the messages about steps for a test that has not written scenario text. */
final class StepMessages {
  /** The call that injected a fault, and whether it gave the step as scenario text. */
  private record Origin(Throwable call, boolean isText) {}

  /** The origin of each fault, by its ID. */
  private final Map<Integer, Origin> origins = new ConcurrentHashMap<>();

  /** Makes the current call the origin of the faults that have none. */
  void addOrigin(List<Json> faults, boolean isText) {
    Origin origin = new Origin(new Throwable(), isText);
    faults.forEach(fault -> origins.putIfAbsent(fault.get("id").id(), origin));
  }

  void clearOrigins() {
    origins.clear();
  }

  /** Describes the failures of a step session, with the line of the test that injected each fault. */
  String describeUnfired(List<Json> failures) {
    return failures.stream().map(this::describe).collect(Collectors.joining("\n"));
  }

  private String describe(Json failure) {
    Optional<Origin> origin = Optional.ofNullable(origins.get(failure.get("fault_id").id()));
    String what = failure.get("what").text();
    String expected = failure.get("expected").text();
    if (origin.isPresent() && !origin.get().isText()) {
      what = failure.get("fault").text();
      expected = "it fires at least once, or is marked with mayNotFire()";
    }
    String location =
        origin
            .flatMap(it -> Source.of(it.call().getStackTrace()))
            .map(source -> ", injected at " + source.file() + ":" + source.line())
            .orElse("");
    return what + location + "\n    expected  " + expected + "\n    actual    " + failure.get("actual").text();
  }

  /** Returns the message of a rejected or failed step, without references to scenario text. */
  static String withoutScenarioText(Json response) {
    List<Json> diagnostics = response.get("errors").list();
    return diagnostics.isEmpty()
        ? Objects.requireNonNullElse(response.get("message_without_lines").text(), response.get("message").text())
        : diagnostics.stream().map(StepMessages::diagnostic).collect(Collectors.joining("\n"));
  }

  private static String diagnostic(Json error) {
    String help = error.get("help").text();
    return error.get("message").text() + " (" + error.get("label").text() + ")" + (help == null ? "" : "; " + help);
  }
}
