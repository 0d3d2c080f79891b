import java.nio.file.Path;
import klamm.Klamm;

/** Starts and stops a cluster with the Java package. */
class Launch {
  public static void main(String[] arguments) throws InterruptedException {
    long seconds = Long.parseLong(System.getenv().getOrDefault("SLEEP_SECONDS", "0"));
    try (Klamm klamm = Klamm.start(options -> options.topic("orders", 1, 3).dataDir(Path.of("data")))) {
      klamm.failOver("orders", 0);
      Thread.sleep(1000 * seconds);
      if (klamm.clock().elapsed().toSeconds() < seconds) {
        throw new AssertionError("the cluster's clock is behind: " + klamm.clock().elapsed());
      }
    }
  }
}
