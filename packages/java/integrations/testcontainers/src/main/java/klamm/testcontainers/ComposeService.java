package klamm.testcontainers;

import com.github.dockerjava.api.model.Bind;
import com.github.dockerjava.api.model.PortBinding;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import klamm.Klamm;
import klamm.KlammOptions;
import org.testcontainers.images.builder.Transferable;
import org.testcontainers.utility.MountableFile;

/**
 * A container's configuration as a compose service, so that klamm applies the rules of its image.
 *
 * @param image the image, without a tag
 * @param variables the environment
 * @param portBindings the fixed host ports, in Docker's syntax
 * @param files the files to copy, by their path in the container
 * @param binds the mounted paths of this machine
 */
record ComposeService(
    String image,
    Map<String, String> variables,
    List<String> portBindings,
    Map<String, Transferable> files,
    List<Bind> binds) {
  private static final Pattern LISTENER = Pattern.compile("([\\w-]+)://[^,]*:(\\d{1,5})");

  /** Writes the compose file to a temporary directory, and starts it. */
  RunningService start(Consumer<KlammOptions> more) {
    try {
      Path directory = Files.createTempDirectory("klamm-container-");
      try {
        Path file = Files.writeString(directory.resolve("container.yml"), yaml(directory));
        Consumer<KlammOptions> options = it -> it.compose(file);
        if (!portBindings.isEmpty()) {
          options = options.andThen(KlammOptions::publishedPorts);
        }
        return new RunningService(Klamm.start(options.andThen(more)), listeners(), directory);
      } catch (IOException | RuntimeException e) {
        RunningService.delete(directory);
        throw e;
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the name of the broker listener at each container port. */
  private Map<Integer, String> listeners() {
    String controllers = variables.getOrDefault("KAFKA_CONTROLLER_LISTENER_NAMES", "").toUpperCase(Locale.ROOT);
    Map<Integer, String> listeners = new TreeMap<>();
    for (Matcher entry = LISTENER.matcher(variables.getOrDefault("KAFKA_LISTENERS", "")); entry.find(); ) {
      String name = entry.group(1).toUpperCase(Locale.ROOT);
      if (!List.of(controllers.split("\\s*,\\s*")).contains(name)) {
        listeners.put(Integer.parseInt(entry.group(2)), name);
      }
    }
    return listeners;
  }

  private String yaml(Path directory) throws IOException {
    List<String> ports = new ArrayList<>();
    List<String> advertised = new ArrayList<>();
    listeners()
        .forEach(
            (port, name) -> {
              // Without fixed ports, klamm replaces all of them with free ones.
              String hostPort = portBindings.isEmpty() ? port.toString() : fixedHostPort(port);
              ports.add(quote(hostPort + ":" + port));
              advertised.add(name + "://localhost:" + hostPort);
            });
    // Testcontainers also overrides this variable.
    Map<String, String> environment = new LinkedHashMap<>(variables);
    environment.put("KAFKA_ADVERTISED_LISTENERS", String.join(",", advertised));
    String entries =
        environment.entrySet().stream()
            .filter(entry -> entry.getValue() != null)
            .map(entry -> quote(entry.getKey() + "=" + entry.getValue()))
            .collect(Collectors.joining(", "));
    return """
        services:
          kafka:
            image: %s
            ports: [%s]
            environment: [%s]
            volumes: [%s]
        """
        .formatted(image, String.join(", ", ports), entries, String.join(", ", volumes(directory)));
  }

  /** Returns the host port that is bound to a container port, or 0 for a free one. */
  private String fixedHostPort(int containerPort) {
    return portBindings.stream()
        .map(PortBinding::parse)
        .filter(binding -> binding.getExposedPort().getPort() == containerPort)
        .map(binding -> binding.getBinding().getHostPortSpec())
        .filter(port -> port != null)
        .findFirst()
        .orElse("0");
  }

  /** Returns the bind mounts. Writes the files that exist only in memory to the directory. */
  private List<String> volumes(Path directory) throws IOException {
    List<String> volumes = new ArrayList<>();
    binds.forEach(bind -> volumes.add(volume(Path.of(bind.getPath()), bind.getVolume().getPath())));
    for (Map.Entry<String, Transferable> file : files.entrySet()) {
      Path source =
          file.getValue() instanceof MountableFile mountable
              ? Path.of(mountable.getResolvedPath())
              : Files.write(directory.resolve("file-" + volumes.size()), file.getValue().getBytes());
      boolean isIntoDirectory = file.getKey().endsWith("/") && Files.isRegularFile(source);
      volumes.add(volume(source, file.getKey() + (isIntoDirectory ? source.getFileName() : "")));
    }
    return volumes;
  }

  private static String volume(Path source, String target) {
    return "{type: bind, source: " + quote(source.toAbsolutePath().toString()) + ", target: " + quote(target) + "}";
  }

  /** Formats a YAML string in which Compose substitutes no variable. */
  private static String quote(String text) {
    StringBuilder quoted = new StringBuilder("\"");
    for (int c : text.replace("$", "$$").codePoints().toArray()) {
      if (c < ' ' || c > '~' || c == '"' || c == '\\') {
        quoted.append("\\U%08x".formatted(c));
      } else {
        quoted.appendCodePoint(c);
      }
    }
    return quoted.append('"').toString();
  }
}
