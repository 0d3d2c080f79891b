package klamm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Semaphore;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the klamm process: startup, timeouts and warnings. */
@Timeout(50)
class ProcessTest {
  /** A child process that uses a cluster while every thread of the common pool is blocked. */
  static final class BusyPool {
    private BusyPool() {}

    public static void main(String[] args) {
      for (int i = 0; i < ForkJoinPool.getCommonPoolParallelism(); i++) {
        ForkJoinPool.commonPool().execute(() -> new Semaphore(0).acquireUninterruptibly());
      }
      Klamm.start(options -> options.brokers(1)).close();
    }
  }

  @Test
  void clusterStartsWhileCommonPoolIsBusy() throws IOException, InterruptedException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    // With fewer than three processors, CompletableFuture does not use the common pool.
    Process test =
        new ProcessBuilder(
                java, "-XX:ActiveProcessorCount=4", "-cp", System.getProperty("java.class.path"), BusyPool.class.getName())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try {
      assertEquals(0, test.waitFor());
    } finally {
      test.destroyForcibly();
    }
  }

  @Test
  void callToFrozenProcessTimesOut() throws IOException, InterruptedException {
    try (Klamm klamm = startWithTimeout("1")) {
      signal("-STOP", klamm);
      try {
        assertFailsWith("did not respond within 1 s", klamm::snapshot);
        assertFailsWith("did not respond within 1 s", () -> klamm.run("advance 1s"));
      } finally {
        signal("-CONT", klamm);
      }
    }
  }

  @Test
  void stepMayTakeLongerThanTimeout() {
    try (Klamm klamm = startWithTimeout("1")) {
      assertThrows(AssertionError.class, () -> klamm.expect("broker 1 up=#false", Duration.ofMillis(1500)));
    }
  }

  @Test
  void invalidTimeoutIsRejected() {
    assertFailsWith("KLAMM_TIMEOUT_SECONDS is set to \"1m\"", () -> startWithTimeout("1m"));
  }

  @Test
  void eachWarningIsLoggedOnce() throws IOException {
    List<String> log = new CopyOnWriteArrayList<>();
    Logger logger = Logger.getLogger("klamm");
    // After a Spring Boot test, the logger inherits the level of logback-test.xml.
    logger.setLevel(Level.WARNING);
    logger.setFilter(entry -> !log.add(entry.getMessage()));
    try (Klamm klamm = Klamm.start(options -> options.brokers(1).config("num.io.threads=3"))) {
      String[] address = klamm.bootstrapServers().split(":", -1);
      try (Socket socket = new Socket(address[0], Integer.parseInt(address[1]))) {
        socket.getOutputStream().write(new byte[] {-1, -1, -1, -1});
        klamm.waitUntil(() -> log.size() > 1);
      }
      assertTrue(log.get(0).matches("server properties: .*num.io.threads"), log.toString());
      assertTrue(log.get(1).contains("invalid request"), log.toString());
    } finally {
      logger.setFilter(null);
      logger.setLevel(null);
    }
  }

  @Test
  void legacyBehaviorReachesBinary() {
    assertFailsWith("unknown legacy behavior \"els\"", () -> Klamm.start(it -> it.legacyBehavior("els=on")));
  }

  private static Klamm startWithTimeout(String seconds) {
    Map<String, String> environment = new HashMap<>(System.getenv());
    environment.put("KLAMM_TIMEOUT_SECONDS", seconds);
    return Klamm.start(List.of("--brokers=1"), environment);
  }

  private static void signal(String signal, Klamm klamm) throws IOException, InterruptedException {
    assertEquals(0, new ProcessBuilder("sh", "-c", "kill " + signal + " " + klamm.pid()).start().waitFor());
  }

  private static void assertFailsWith(String expected, Runnable call) {
    String message = assertThrows(KlammException.class, call::run).getMessage();
    assertTrue(message.contains(expected), message);
  }
}
