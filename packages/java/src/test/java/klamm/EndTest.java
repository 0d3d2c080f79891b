package klamm;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

/** Tests that a cluster exits with its parent process. */
class EndTest {
  /** A child process that starts a cluster, prints its PID, and waits to be killed. */
  static final class Killed {
    private Killed() {}

    public static void main(String[] args) throws InterruptedException {
      System.out.println(Klamm.start(options -> options.brokers(1)).pid());
      Thread.currentThread().join();
    }
  }

  @Test
  void clusterExitsWithKilledTest() throws IOException, InterruptedException, ExecutionException, TimeoutException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    Process test =
        new ProcessBuilder(java, "-cp", System.getProperty("java.class.path"), Killed.class.getName())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    ProcessHandle cluster;
    try {
      String pid = test.inputReader(StandardCharsets.UTF_8).readLine();
      cluster = ProcessHandle.of(Long.parseLong(pid)).orElseThrow();
      assertTrue(cluster.isAlive());
    } finally {
      test.destroyForcibly();
    }
    cluster.onExit().get(20, TimeUnit.SECONDS);
  }
}
