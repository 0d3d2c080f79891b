import java.nio.file.Path;
import klamm.Klamm;

/** Starts and stops a cluster with the Java package. */
class Launch {
  public static void main(String[] arguments) {
    try (Klamm klamm = Klamm.start(options -> options.topic("orders", 1, 3).dataDir(Path.of("data")))) {
      klamm.failOver("orders", 0);
    }
  }
}
