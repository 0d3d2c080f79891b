package klamm;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** A client of {@code klamm explore --runner}; see crates/scenario/klamm-explore/PROTOCOL.md. */
final class Explorer {
  /** The variable that makes a cluster's process part of a run. */
  static final String DIRECTORY_VARIABLE = "KLAMM_EXPLORE_DIR";

  private static final int EXIT_SECONDS = 5;

  /** The test framework's side of an exploration. */
  interface Runner {
    /** Runs a test, or all of them if {@code test} is null, on clusters that use {@code directory}. */
    RunResult run(String test, String directory);
  }

  /** The summary of an exploration that did not pass. It names klamm's reports of the failing runs. */
  static final class Failed extends AssertionError {
    private static final long serialVersionUID = 1L;

    Failed(String summary) {
      super(summary);
    }
  }

  private Explorer() {}

  /** Returns the environment for the clusters of a run. */
  static Map<String, String> environment(String directory) {
    Map<String, String> environment = new HashMap<>(System.getenv());
    environment.put(DIRECTORY_VARIABLE, directory);
    return environment;
  }

  /** Runs an exploration. Prints its summary if it passes, and throws {@link Failed} otherwise. */
  static void explore(List<String> options, Runner runner) {
    Process process = start(options);
    // A run may redirect System.err.
    PrintStream progress = System.err;
    Future<String> stderr = Background.submit(() -> forward(process.errorReader(StandardCharsets.UTF_8), progress));
    Json done;
    String errors;
    try {
      done = serve(process, runner);
    } finally {
      errors = awaitExit(process, stderr);
    }
    if (done == null) {
      throw new Failed("klamm explore exited without a result: " + errors);
    }
    if (done.get("exit_code").number() != 0) {
      throw new Failed(done.get("text").text());
    }
    System.out.println("klamm: " + done.get("text").text());
  }

  private static Process start(List<String> options) {
    List<String> command = new ArrayList<>(List.of(Binary.find(System.getenv()).toString(), "explore", "--runner=java"));
    command.addAll(options);
    try {
      return new ProcessBuilder(command).start();
    } catch (IOException e) {
      throw new KlammException("START_FAILED", "cannot start " + command.get(0) + ": " + e.getMessage(), e);
    }
  }

  /** Responds to klamm's requests. Returns the result, or null if klamm exits without one. */
  private static Json serve(Process process, Runner runner) {
    try (BufferedReader requests = process.inputReader(StandardCharsets.UTF_8);
        Writer responses = process.outputWriter(StandardCharsets.UTF_8)) {
      for (String line = requests.readLine(); line != null; line = requests.readLine()) {
        Json message = Json.read(line);
        if (message.get("done").value() != null) {
          return message.get("done");
        }
        Json run = message.get("run");
        if (run.value() != null) {
          responses.write(runner.run(run.get("test").text(), run.get("directory").text()).toJson() + "\n");
          responses.flush();
        }
      }
      return null;
    } catch (IOException e) {
      // klamm exited during a run, and its stderr has the reason.
      return null;
    }
  }

  /** Prints each line as it arrives, and returns all of them. */
  private static String forward(BufferedReader lines, PrintStream progress) throws IOException {
    StringBuilder all = new StringBuilder();
    try (lines) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        progress.println(line);
        all.append(line).append('\n');
      }
    }
    return all.toString().strip();
  }

  /** Waits for klamm, whose stdin is closed, to exit. Returns its stderr. */
  private static String awaitExit(Process process, Future<String> stderr) {
    try {
      process.waitFor(EXIT_SECONDS, TimeUnit.SECONDS);
      return stderr.get(1, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      return e.toString();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return "the test was interrupted";
    } finally {
      process.destroyForcibly();
    }
  }
}
