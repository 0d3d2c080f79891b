package klamm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.testkit.engine.EngineTestKit;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/** Tests failure reports. */
class ReportTest {
  @TempDir private Path home;

  /** These tests run in a child process with its own environment. */
  @KlammTest(brokers = 1)
  static class Orders {
    @Test
    void expect(Klamm klamm) {
      klamm.expect("broker 1 up=#false");
    }

    @Test
    void forget(Klamm klamm) {
      klamm.on("Produce").dropResponse();
    }

    @ParameterizedTest
    @ValueSource(strings = "</script>")
    void are(String what, Klamm klamm) {
      assertEquals("tea", what);
    }

    @Test
    void hold(Klamm klamm) {
      assertTrue(klamm.broker(1).isUp());
    }

    @Test
    void wait(Klamm klamm) {
      Assumptions.abort(klamm.bootstrapServers());
    }
  }

  /** Spring closes the context before klamm's extension learns that the test has ended. */
  @KlammTest(brokers = 1)
  @SpringJUnitConfig(SpringExtensionTest.Empty.class)
  @DirtiesContext(classMode = DirtiesContext.ClassMode.AFTER_EACH_TEST_METHOD)
  static class Dirty {
    @Test
    void fails(Klamm klamm) {
      klamm.createTopic("created-by-the-test", 1, 1);
      throw new IllegalStateException("no tea");
    }
  }

  /** The tests of this class share a cluster, and the HTML template is invalid. */
  @KlammTest(brokers = 1, shared = true)
  static class Shared {
    @BeforeEach
    void begin(Klamm klamm) throws IOException {
      Files.writeString(Path.of(System.getenv("KLAMM_PAGE")), klamm.bootstrapServers());
      throw new IllegalStateException("no tea");
    }

    @Test
    void never() {}

    public static void main(String[] args) {
      for (Class<?> tests : List.of(Orders.class, Shared.class, Dirty.class)) {
        EngineTestKit.engine("junit-jupiter")
            .selectors(DiscoverySelectors.selectClass(tests))
            .execute()
            .testEvents()
            .assertStatistics(expected -> expected.failed(tests == Orders.class ? 3 : 1));
      }
    }
  }

  @Test
  void eachFailingTestWritesAReport() throws IOException, InterruptedException {
    String start = "<script type=\"application/json\" id=\"start\">";
    Path page = Files.writeString(home.resolve("page"), start + "null</script>");
    String output = runFailingTests(Map.of("KLAMM_REPORT", "", "CI", "true", "KLAMM_PAGE", page.toString()));
    Map<String, String> failures =
        Map.of("expect", "up", "forget", "never fired", "are-1-script", "but was: <</script>>");
    Path folder = home.resolve("klamm-report");
    for (Map.Entry<String, String> failure : failures.entrySet()) {
      Path file = folder.resolve("klamm-ReportTest-Orders-" + failure.getKey() + ".html");
      assertTrue(output.contains("klamm: the cluster report was written to " + file), output);
      String text = Files.readString(file);
      Json embedded = Json.read(text.substring(start.length(), text.indexOf("</script>")));
      assertTrue(embedded.get("said").text().contains(failure.getValue()), text);
      assertTrue(text.contains("id=\"part-recording\">H4s"), text);
    }
    Path recording = folder.resolve("klamm-ReportTest-Shared-never.klamm");
    assertTrue(output.contains("klamm: to view the cluster's history, run: klamm view " + recording), output);
    assertTrue(Files.readString(recording, StandardCharsets.ISO_8859_1).startsWith("KLAMMREC"));
    Path dirty = folder.resolve("klamm-ReportTest-Dirty-fails.klamm");
    assertTrue(Files.readString(dirty, StandardCharsets.ISO_8859_1).contains("created-by-the-test"));
    assertEquals("*\n", Files.readString(folder.resolve(".gitignore")));
    try (Stream<Path> files = Files.list(folder)) {
      assertEquals(failures.size() + 3, files.count(), output);
    }
  }

  @Test
  void writeErrorIsOnlyLogged() throws IOException {
    Map<String, String> environment = new HashMap<>(System.getenv());
    environment.putAll(Map.of("KLAMM_REPORT", "1", "KLAMM_REPORT_DIR", Files.createFile(home.resolve("file")).toString()));
    KlammProcess process = KlammProcess.start(List.of("--brokers=1"), environment);
    try {
      assertTrue(process.reports());
      String line = Report.save(new Api(process, 60), environment, "test", null);
      assertTrue(line.startsWith("failed to write the cluster report: "), line);
    } finally {
      process.stop();
    }
  }

  @ParameterizedTest
  @CsvSource({"'',true,true", "0,true,false", "'','',false", "1,false,true", "'',false,false"})
  void reportsFollowEnvironment(String setting, String ci, boolean isEnabled) {
    assertEquals(isEnabled, Report.isEnabled(Map.of("KLAMM_REPORT", setting, "CI", ci)));
  }

  /** Runs the tests that must fail in a child process, and returns its output. */
  private String runFailingTests(Map<String, String> environment) throws IOException, InterruptedException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String path = System.getProperty("java.class.path");
    ProcessBuilder others =
        new ProcessBuilder(java, "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", path, Shared.class.getName())
            .directory(home.toFile())
            .redirectErrorStream(true);
    others.environment().putAll(environment);
    Process process = others.start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(0, process.waitFor(), output);
    return output;
  }
}
