package billing;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.jdbc.autoconfigure.JdbcConnectionDetails;
import org.springframework.util.FileSystemUtils;

/** A PostgreSQL server in a temporary directory. As a bean, it replaces the application's database. */
final class Postgres implements JdbcConnectionDetails, DisposableBean {
  /** The user who runs the server if the tests run as root, which PostgreSQL rejects. */
  private static final String UNPRIVILEGED_USER = "nobody";

  private static final boolean IS_ROOT = System.getProperty("user.name").equals("root");

  private final Path directory = Files.createTempDirectory("billing-postgres");
  private final Path binaries = Path.of(run(List.of("pg_config", "--bindir")).strip());
  private final int port = freePort();

  Postgres() throws IOException, InterruptedException {
    if (IS_ROOT) {
      var users = directory.getFileSystem().getUserPrincipalLookupService();
      Files.setOwner(directory, users.lookupPrincipalByName(UNPRIVILEGED_USER));
    }
    runTool("initdb", "--no-sync", "--no-locale", "--auth=trust", "--username=" + getUsername());
    runTool("pg_ctl", "start", "--log=server.log", "--options=-F -h 127.0.0.1 -k '' -p " + port);
  }

  @Override
  public String getJdbcUrl() {
    return "jdbc:postgresql://127.0.0.1:" + port + "/postgres";
  }

  @Override
  public String getUsername() {
    return "billing";
  }

  @Override
  public String getPassword() {
    return "";
  }

  @Override
  public void destroy() throws IOException, InterruptedException {
    runTool("pg_ctl", "stop", "--mode=immediate");
    FileSystemUtils.deleteRecursively(directory);
  }

  private void runTool(String tool, String... arguments) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(IS_ROOT ? List.of("setpriv", "--reuid=" + UNPRIVILEGED_USER) : List.of());
    command.addAll(List.of(binaries.resolve(tool).toString(), "--pgdata=" + directory.resolve("data")));
    command.addAll(List.of(arguments));
    run(command);
  }

  private String run(List<String> command) throws IOException, InterruptedException {
    Process process = new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (process.waitFor() != 0) {
      throw new IOException(String.join(" ", command) + " failed:\n" + output);
    }
    return output;
  }

  private static int freePort() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return socket.getLocalPort();
    }
  }
}
