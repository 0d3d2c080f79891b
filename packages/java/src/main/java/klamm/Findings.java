package klamm;

import java.util.ArrayList;
import java.util.List;

/** Requests a cluster's findings, and adds them to a test's failure. */
final class Findings {
  private Findings() {}

  static List<Finding> all(Api api) {
    Json analysis = api.get("/v1/findings");
    if (analysis.get("incomplete").text() != null) {
      throw new KlammException("FINDINGS_UNAVAILABLE", analysis.get("text").text());
    }
    return analysis.get("findings").list().stream().map(Finding::of).toList();
  }

  static void assertNone(Api api, String... allowedKinds) {
    Json analysis = api.get("/v1/findings?allow=" + Api.part(String.join(",", allowedKinds)));
    String violations = analysis.get("violations").text();
    if (violations != null) {
      throw Failure.of("unexpected findings:\n" + violations);
    }
  }

  /** Returns a failure whose message ends with the first line of its explanation. */
  static Throwable diagnose(Api api, Throwable failure) {
    try {
      String first = api.get("/v1/findings?current_test=true").get("explanation").text().lines().findFirst().orElse("");
      // The message of a failed assertion about findings has them already.
      boolean isNew = !first.isEmpty() && !String.valueOf(failure.getMessage()).contains(first);
      return isNew ? FailureMessage.append(failure, "klamm: " + first) : failure;
    } catch (KlammException e) {
      // The report after the test explains why the findings are unavailable.
      return failure;
    }
  }

  /**
   * Adds the current test's findings and faults to its failure, as a suppressed exception. Prints
   * them if the failure is null or does not accept one.
   *
   * @param report the message with the report's path, or null if reports are disabled
   */
  static void explain(Api api, Throwable failure, String report) {
    List<String> lines = new ArrayList<>();
    try {
      api.get("/v1/findings?current_test=true").get("explanation").text().lines().forEach(lines::add);
      if (!lines.isEmpty() && report == null) {
        lines.add("set KLAMM_REPORT=1 for an HTML report");
      }
    } catch (KlammException e) {
      // Otherwise, the recording is disabled, the cluster is a proxy, or the process has exited.
      if (e.error().equals("FINDINGS_UNAVAILABLE")) {
        lines.add(e.getMessage());
      }
    }
    if (report != null) {
      lines.add(report);
    }
    if (lines.isEmpty()) {
      return;
    }
    Explanation explanation = new Explanation("what happened in the cluster\nklamm: " + String.join("\nklamm: ", lines));
    if (failure != null) {
      failure.addSuppressed(explanation);
    }
    if (failure == null || !List.of(failure.getSuppressed()).contains(explanation)) {
      System.err.println(explanation.getMessage());
    } else if (report != null) {
      System.err.println("klamm: " + report);
    }
  }

  /** Text in a stack trace. */
  private static final class Explanation extends Exception {
    private static final long serialVersionUID = 1L;

    Explanation(String message) {
      super(message, null, false, false);
    }
  }
}
