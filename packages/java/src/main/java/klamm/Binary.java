package klamm;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.JarURLConnection;
import java.net.URL;
import java.net.URLConnection;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Locates the klamm binary: the KLAMM environment variable, then a klamm-binary jar, then the PATH. */
final class Binary {
  /** The directory to extract the binary to if the cache is unusable, or null until it is needed. */
  private static Path temporary;

  private Binary() {}

  static Path find(Map<String, String> environment) {
    return find(environment, resource());
  }

  /** Like {@link #find(Map)}, with the URL of a bundled binary, or null. */
  static Path find(Map<String, String> environment, URL packed) {
    String named = environment.get("KLAMM");
    if (named != null && !named.isEmpty()) {
      Path binary = Path.of(named);
      if (!Files.isExecutable(binary) || Files.isDirectory(binary)) {
        throw missing("KLAMM is set to " + named + ", which is not an executable file");
      }
      return binary.toAbsolutePath();
    }
    if (packed != null) {
      try {
        return unpack(packed, cache(environment));
      } catch (IOException e) {
        return unpackTemporarily(packed, e);
      }
    }
    return onPath(environment).orElseThrow(() -> missing(notFound(Platform.name())));
  }

  /** Explains why there is no binary for a platform. */
  static String notFound(String platform) {
    String problem = "no klamm binary for " + platform + " was found on the class path or on the PATH";
    return Platform.RELEASED.contains(platform)
        ? problem + "; add the dependency klamm-binary of a release, with the classifier " + platform
        : problem + "; releases have binaries only for " + String.join(", ", Platform.RELEASED);
  }

  private static URL resource() {
    return Binary.class.getClassLoader().getResource("klamm/" + Platform.name() + "/" + Platform.EXECUTABLE);
  }

  private static KlammException missing(String what) {
    return new KlammException(
        "BINARY_NOT_FOUND",
        what
            + "; to build one, run `cargo build` in a checkout of klamm,"
            + " then add its target/debug to the PATH, or set KLAMM to the binary's path");
  }

  private static Optional<Path> onPath(Map<String, String> environment) {
    // Unlike `Path`, `File` accepts the malformed entries that are common on Windows.
    return environment.entrySet().stream()
        .filter(variable -> Platform.isPathVariable(variable.getKey()))
        .flatMap(variable -> Stream.of(variable.getValue().split(File.pathSeparator)))
        .filter(folder -> !folder.isEmpty())
        .map(folder -> new File(folder, Platform.EXECUTABLE))
        .filter(file -> file.isFile() && file.canExecute())
        .map(File::toPath)
        .findFirst();
  }

  private static Path cache(Map<String, String> environment) throws IOException {
    String cache = environment.get("XDG_CACHE_HOME");
    if (cache != null && !cache.isEmpty()) {
      return Path.of(cache, "klamm");
    }
    // The home directory is "?" if the user has no account, which is common in containers.
    Path home = Path.of(System.getProperty("user.home"));
    if (!home.isAbsolute()) {
      throw new IOException("the user has no home directory");
    }
    return home.resolve(".cache").resolve("klamm");
  }

  /** Extracts the binary to a private directory that is deleted when the JVM exits. */
  private static synchronized Path unpackTemporarily(URL packed, IOException cacheError) {
    try {
      if (temporary == null) {
        temporary = Files.createTempDirectory("klamm-junit5");
        temporary.toFile().deleteOnExit();
      }
      Path binary = unpack(packed, temporary);
      // Files are deleted in reverse order.
      binary.getParent().toFile().deleteOnExit();
      binary.toFile().deleteOnExit();
      return binary;
    } catch (IOException e) {
      throw new UncheckedIOException(
          "cannot unpack klamm from its jar to the cache ("
              + cacheError
              + ") or to the temporary directory ("
              + e
              + "); set XDG_CACHE_HOME to a writable directory, or KLAMM to the path of a klamm binary",
          e);
    }
  }

  /** Extracts the binary, unless it is already cached. */
  private static Path unpack(URL packed, Path cache) throws IOException {
    URLConnection connection = packed.openConnection();
    // The cache key is the checksum for a jar entry, and the modification time otherwise.
    long stamp =
        connection instanceof JarURLConnection jar ? jar.getJarEntry().getCrc() : connection.getLastModified();
    long length = connection.getContentLengthLong();
    Path binary = cache.resolve(Client.VERSION + "-" + Long.toHexString(stamp)).resolve(Platform.EXECUTABLE);
    try (InputStream in = connection.getInputStream()) {
      if (Files.isExecutable(binary) && Files.size(binary) == length) {
        return binary;
      }
      Files.createDirectories(binary.getParent());
      // Tests may run in parallel processes, so the file must appear atomically.
      Path whole = Files.createTempFile(binary.getParent(), "klamm", ".part");
      try {
        Files.copy(in, whole, StandardCopyOption.REPLACE_EXISTING);
        // The second check fails on a file system that is mounted with noexec.
        if (!whole.toFile().setExecutable(true) || !Files.isExecutable(whole)) {
          throw new IOException(whole + " cannot be made executable");
        }
        return Files.move(whole, binary, StandardCopyOption.ATOMIC_MOVE);
      } catch (AccessDeniedException e) {
        // On Windows, another process may have extracted the binary and be running it.
        if (Files.isExecutable(binary) && Files.size(binary) == length) {
          return binary;
        }
        throw e;
      } finally {
        Files.deleteIfExists(whole);
      }
    }
  }
}
