package klamm;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The child process that runs a cluster. It exits when this process does, even if it is killed. */
final class KlammProcess {
  /** The pseudo-argument that suppresses {@code --port=0}. It is not passed to klamm. */
  static final String PUBLISHED_PORTS = "--published-ports";

  private static final int START_SECONDS = 60;
  private static final int STOP_SECONDS = 5;
  /** The amount of stderr output that is retained. */
  private static final int MAX_STDERR_CHARS = 1 << 16;

  private final Process process;
  private final boolean reports;
  private final boolean isExplored;
  private final StringBuilder stderr = new StringBuilder();
  private final Thread stderrReader;
  private final Json ready;
  /** The lines of the startup warnings, or null until the cluster is ready. Guarded by `stderr`. */
  private List<String> startupWarnings;
  /** Whether the process was running when {@link #stop()} was called. */
  private volatile boolean wasStopped;

  private KlammProcess(Process process, boolean reports, boolean isExplored) {
    this.process = process;
    this.reports = reports;
    this.isExplored = isExplored;
    stderrReader = new Thread(this::readStderr, "klamm-" + process.pid());
    stderrReader.setDaemon(true);
    stderrReader.start();
    ready = firstLine();
    List<String> warnings = ready.get("warnings").list().stream().map(Json::text).toList();
    warnings.forEach(Client::warn);
    synchronized (stderr) {
      startupWarnings = warnings.stream().flatMap(String::lines).filter(line -> !line.isEmpty()).toList();
      stderr.toString().lines().forEach(this::log);
    }
  }

  static KlammProcess start(List<String> arguments, Map<String, String> environment) {
    boolean isProxy = hasFlag(arguments, "--upstream");
    List<String> command = new ArrayList<>(List.of(Binary.find(environment).toString(), isProxy ? "proxy" : "serve"));
    if (!isProxy && Report.isRecorded(environment)) {
      command.add(Report.ARGUMENT);
    }
    command.addAll(List.of("--json", "--http=0", "--exit-with-parent"));
    command.addAll(Platform.STOP_ARGUMENTS);
    if (!hasFlag(arguments, "--port") && !arguments.contains(PUBLISHED_PORTS)) {
      command.add("--port=0");
    }
    arguments.stream().filter(argument -> !argument.equals(PUBLISHED_PORTS)).forEach(command::add);
    ProcessBuilder builder = new ProcessBuilder(command);
    String exploreDirectory = environment.getOrDefault(Explorer.DIRECTORY_VARIABLE, "");
    boolean isExplored = !exploreDirectory.isEmpty();
    if (isExplored) {
      builder.environment().put(Explorer.DIRECTORY_VARIABLE, exploreDirectory);
    }
    try {
      return new KlammProcess(builder.start(), command.contains(Report.ARGUMENT), isExplored);
    } catch (IOException e) {
      throw new KlammException("START_FAILED", "cannot start " + command.get(0) + ": " + e.getMessage(), e);
    }
  }

  private static boolean hasFlag(List<String> arguments, String name) {
    return arguments.stream().anyMatch(argument -> argument.equals(name) || argument.startsWith(name + "="));
  }

  /** Returns the startup message, which contains the cluster's addresses. */
  Json ready() {
    return ready;
  }

  /** Returns the users that can connect to a secured cluster. */
  List<String> users() {
    return ready.get("users").list().stream().map(Json::text).toList();
  }

  /** Returns the first user's Kafka client properties, or those without credentials. */
  Map<String, Object> clientConfig() {
    if (!ready.get("client_files").texts().isEmpty()) {
      return clientConfig(users().get(0));
    }
    Map<String, Object> config = new HashMap<>(ready.get("client").texts());
    config.put("bootstrap.servers", ready.get("bootstrap").text());
    return config;
  }

  /** Returns a user's Kafka client properties. */
  Map<String, Object> clientConfig(String user) {
    String files = ready.get("client_files").get(user).text();
    if (files == null) {
      throw new KlammException(
          "UNKNOWN_USER", "unknown user " + user + "; known users: " + users() + "; see options.user(name, password)");
    }
    Properties properties = new Properties();
    try (InputStream file = Files.newInputStream(Path.of(files + ".properties"))) {
      properties.load(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Map<String, Object> config = new HashMap<>();
    properties.stringPropertyNames().forEach(name -> config.put(name, properties.getProperty(name)));
    return config;
  }

  /** Returns whether the process records the data for findings and the failure report. */
  boolean reports() {
    return reports;
  }

  /** Explains why the process does not respond. */
  String diagnose() {
    if (process.isAlive()) {
      return "the cluster (process " + process.pid() + ") does not respond";
    }
    return "the cluster is no longer running: its process exited with code "
        + process.exitValue()
        + "; start a new cluster. "
        + stderrText();
  }

  /** Returns whether the process belongs to a run of an exploration. */
  boolean isExplored() {
    return isExplored;
  }

  /** Describes the exit of the process, if it exited before {@link #stop()}. */
  Optional<String> crash() {
    return process.isAlive() || wasStopped
        ? Optional.empty()
        : Optional.of(("the cluster's process exited with code " + process.exitValue() + ". " + stderrText()).strip());
  }

  void stop() {
    if (process.isAlive()) {
      wasStopped = true;
    }
    Platform.requestStop(process);
    try {
      if (!process.waitFor(STOP_SECONDS, TimeUnit.SECONDS)) {
        process.destroyForcibly();
      }
    } catch (InterruptedException e) {
      process.destroyForcibly();
      Thread.currentThread().interrupt();
    }
  }

  private Json firstLine() {
    // The reader unblocks at the latest when the process exits.
    Future<String> line = Background.submit(this::readLine);
    try {
      String text = line.get(START_SECONDS, TimeUnit.SECONDS);
      if (text != null) {
        return Json.read(text);
      }
      process.waitFor();
      throw new KlammException("START_FAILED", "klamm failed to start: " + stderrText());
    } catch (TimeoutException e) {
      process.destroyForcibly();
      throw new KlammException(
          "START_FAILED", "klamm did not start within " + START_SECONDS + " s: " + stderrText(), e);
    } catch (ExecutionException | IllegalArgumentException e) {
      process.destroyForcibly();
      throw new KlammException("START_FAILED", "cannot read klamm's startup message: " + e.getMessage(), e);
    } catch (InterruptedException e) {
      process.destroyForcibly();
      Thread.currentThread().interrupt();
      throw new KlammException("INTERRUPTED", "the test was interrupted while klamm was starting", e);
    }
  }

  private String readLine() {
    try {
      return process.inputReader(StandardCharsets.UTF_8).readLine();
    } catch (IOException e) {
      return null;
    }
  }

  private void readStderr() {
    try (BufferedReader errors = process.errorReader(StandardCharsets.UTF_8)) {
      for (String line = errors.readLine(); line != null; line = errors.readLine()) {
        synchronized (stderr) {
          stderr.append(line).append('\n');
          stderr.delete(0, Math.max(0, stderr.length() - MAX_STDERR_CHARS));
          log(line);
        }
      }
    } catch (IOException e) {
      // Killing the process closes the stream. The output so far is already captured.
      return;
    }
  }

  /** Forwards a line of stderr to the logger once the cluster is ready, except startup warnings. */
  private void log(String line) {
    if (startupWarnings != null && startupWarnings.stream().noneMatch(line::endsWith)) {
      Client.warn(line);
    }
  }

  /** Returns the captured stderr, which is complete if the process has exited. */
  private String stderrText() {
    try {
      stderrReader.join(TimeUnit.SECONDS.toMillis(1));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    synchronized (stderr) {
      return stderr.toString().strip();
    }
  }
}
