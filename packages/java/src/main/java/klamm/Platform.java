package klamm;

import java.io.IOException;
import java.util.List;
import java.util.Locale;

/** Everything in this package that depends on the operating system. */
final class Platform {
  /** The platforms that a release has binaries for. */
  static final List<String> RELEASED =
      List.of("linux-x86_64", "linux-aarch64", "macos-x86_64", "macos-aarch64", "windows-x86_64");

  private static final boolean IS_WINDOWS = name().startsWith("windows-");

  /** The file name of the binary. */
  static final String EXECUTABLE = IS_WINDOWS ? "klamm.exe" : "klamm";

  /** The arguments that {@link #requestStop} depends on. */
  static final List<String> STOP_ARGUMENTS = IS_WINDOWS ? List.of("--exit-with-stdin") : List.of();

  private Platform() {}

  /** Returns the platform name used in the jar, such as {@code linux-x86_64}. */
  static String name() {
    String system = System.getProperty("os.name").toLowerCase(Locale.ROOT);
    String machine = System.getProperty("os.arch").toLowerCase(Locale.ROOT);
    String name = system.startsWith("mac") ? "macos" : system.replaceAll("[ \\d].*", "");
    return name + "-" + (machine.equals("amd64") ? "x86_64" : machine);
  }

  /** Returns whether an environment variable is the PATH, which Windows spells {@code Path}. */
  static boolean isPathVariable(String name) {
    return IS_WINDOWS ? name.equalsIgnoreCase("PATH") : name.equals("PATH");
  }

  /** Requests a graceful shutdown. Windows has no SIGTERM, so klamm stops at the end of its input. */
  static void requestStop(Process process) {
    if (!IS_WINDOWS) {
      // Unlike `Process.destroy`, this leaves stderr open for the last lines of the log.
      process.toHandle().destroy();
      return;
    }
    try {
      process.getOutputStream().close();
    } catch (IOException e) {
      process.destroyForcibly();
    }
  }
}
