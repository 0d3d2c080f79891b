package klamm;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Writes the HTML report of a failed test. */
final class Report {
  /** The flag that makes klamm record the data for findings and the failure report. */
  static final String ARGUMENT = "--report";

  /** The maximum length of a file name without its extension, in bytes. File systems allow 255. */
  private static final int MAX_NAME_BYTES = 200;
  /** The maximum length of the failure message, because some contain whole data sets. */
  private static final int MAX_FAILURE_CHARS = 20_000;
  /** The file names in use. A test can have several clusters. */
  private static final Set<String> NAMES = ConcurrentHashMap.newKeySet();
  /** A test's name: its class, its method, and the display name of an invocation. */
  private static final Pattern TEST_METHOD = Pattern.compile("(\\S+)\\.(\\p{Ll}\\w*)( .*)?");

  private Report() {}

  /** Returns whether reports are enabled: by KLAMM_REPORT, or by CI if that is unset. */
  static boolean isEnabled(Map<String, String> environment) {
    String setting =
        Stream.of("KLAMM_REPORT", "CI")
            .map(name -> environment.getOrDefault(name, ""))
            .filter(value -> !value.isEmpty())
            .findFirst()
            .orElse("0");
    return !setting.equals("0") && !setting.equals("false");
  }

  /** Returns whether clusters keep a recording, which findings and reports need. */
  static boolean isRecorded(Map<String, String> environment) {
    return environment.getOrDefault("KLAMM_REPORT", "").isEmpty() || isEnabled(environment);
  }

  /**
   * Writes a report and returns the message to print. Errors go into the message, because the test
   * has already failed.
   */
  static String save(Api api, Map<String, String> environment, String test, Throwable failure) {
    String named = environment.getOrDefault("KLAMM_REPORT_DIR", "");
    Path folder = Path.of(named.isEmpty() ? "klamm-report" : named).toAbsolutePath();
    try {
      Map<String, Object> about = new HashMap<>(Map.of("name", test, "command", rerunCommand(test)));
      if (failure != null) {
        about.put("message", sanitize(failure.toString()));
      }
      byte[] page;
      try {
        page = api.bytes("POST", "/v1/report", about, failure);
      } catch (KlammException e) {
        if (!e.error().equals("PAGE_MISSING")) {
          throw e;
        }
        Path file = write(folder, test, ".klamm", api.bytes("GET", "/v1/report/recording", null));
        return "to view the cluster's history, run: klamm view " + file;
      }
      return "the cluster report was written to " + write(folder, test, ".html", page);
    } catch (IOException | RuntimeException e) {
      return "failed to write the cluster report: " + e;
    }
  }

  /** Returns the command that runs a test again, or no words if the build tool is not known. */
  private static List<String> rerunCommand(String test) {
    Matcher method = TEST_METHOD.matcher(test);
    if (!method.matches()) {
      return List.of();
    }
    if (System.getProperty("org.gradle.test.worker") != null) {
      return List.of("./gradlew", "test", "--tests", method.group(1) + "." + method.group(2));
    }
    if (System.getProperty("surefire.test.class.path") != null) {
      return List.of("mvn", "test", "-Dtest=" + method.group(1) + "#" + method.group(2));
    }
    return List.of();
  }

  /** Truncates a string and replaces unpaired surrogates, which JSON cannot carry. */
  private static String sanitize(String text) {
    String begin = text.substring(0, Math.min(text.length(), MAX_FAILURE_CHARS));
    return new String(begin.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
  }

  private static Path write(Path folder, String test, String extension, byte[] content) throws IOException {
    if (!Files.exists(folder)) {
      Files.createDirectories(folder);
      Files.writeString(folder.resolve(".gitignore"), "*\n");
    }
    Path file = folder.resolve(uniqueName(test) + extension);
    // Write and rename, so that the file appears atomically.
    Path part = folder.resolve(file.getFileName() + "." + ProcessHandle.current().pid() + ".part");
    try {
      Files.write(part, content);
      return Files.move(part, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(part);
    }
  }

  /** Converts a test name to a file name that is unique within this process. */
  static String uniqueName(String test) {
    String words = test.replaceAll("[^\\p{L}\\p{N}_]+", "-").replaceAll("^-|-$", "");
    byte[] bytes = (words.isEmpty() ? "cluster" : words).getBytes(StandardCharsets.UTF_8);
    // Keep the end of the name, which identifies the test. Drop a partial first character.
    int from = Math.max(0, bytes.length - MAX_NAME_BYTES);
    String name = new String(bytes, from, bytes.length - from, StandardCharsets.UTF_8).replaceAll("^\ufffd+", "");
    String unique = name;
    for (int count = 2; !NAMES.add(unique); count++) {
      unique = name + "-" + count;
    }
    return unique;
  }
}
