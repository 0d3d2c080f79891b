package klamm.testcontainers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Map;
import java.util.stream.Stream;
import klamm.Klamm;

/**
 * The cluster of a started container.
 *
 * @param klamm the cluster
 * @param listeners the name of the broker listener at each container port
 * @param directory the temporary directory with the container's files
 */
record RunningService(Klamm klamm, Map<Integer, String> listeners, Path directory) {
  /** Returns the port of this machine at which the listener of a container port runs. */
  int hostPort(int containerPort) {
    String name = listeners.get(containerPort);
    if (name == null) {
      throw new IllegalArgumentException(
          "port " + containerPort + " is not mapped; klamm opens only the broker listeners " + listeners);
    }
    String address = klamm.listeners().getOrDefault(name, klamm.bootstrapServers());
    return Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
  }

  void stop() {
    klamm.stop();
    delete(directory);
  }

  /** Deletes a directory with its contents. */
  static void delete(Path directory) {
    try (Stream<Path> paths = Files.walk(directory)) {
      for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
