package klamm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.jar.JarOutputStream;
import java.util.zip.ZipEntry;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests binary lookup, and the messages for a missing binary or a version mismatch. */
class BinaryTest {
  @TempDir private Path folder;

  @Test
  void environmentVariableTakesPrecedence() throws IOException {
    Path named = program(folder.resolve("named"));
    URL packed = jar("a.jar", "packed");
    assertEquals(named, Binary.find(Map.of("KLAMM", named.toString()), packed));
  }

  @Test
  void environmentVariableMustBeExecutable() {
    Map<String, String> environment = Map.of("KLAMM", "/nowhere/klamm");
    KlammException missing = assertThrows(KlammException.class, () -> Binary.find(environment, null));
    assertTrue(missing.getMessage().contains("KLAMM is set to /nowhere/klamm"), missing.getMessage());
  }

  @Test
  void bundledBinaryIsExtractedOncePerContent() throws IOException {
    Map<String, String> environment = Map.of("XDG_CACHE_HOME", folder.resolve("cache").toString());
    URL packed = jar("a.jar", "one");
    Path first = Binary.find(environment, packed);
    assertEquals("one", Files.readString(first));
    assertTrue(Files.isExecutable(first));
    var written = Files.getLastModifiedTime(first);
    assertEquals(first, Binary.find(environment, packed));
    assertEquals(written, Files.getLastModifiedTime(first));
    Path second = Binary.find(environment, jar("b.jar", "two"));
    assertNotEquals(first, second);
    assertEquals("two", Files.readString(second));
  }

  @Test
  void bundledBinaryIsExtractedWithoutAWritableCache() throws IOException {
    Map<String, String> environment = Map.of("XDG_CACHE_HOME", Files.createFile(folder.resolve("file")).toString());
    URL packed = jar("a.jar", "one");
    Path binary = Binary.find(environment, packed);
    assertEquals("one", Files.readString(binary));
    assertTrue(Files.isExecutable(binary));
    assertEquals(binary, Binary.find(environment, packed));
  }

  @Test
  void thePathComesLast() throws IOException {
    Path onPath = program(Files.createDirectory(folder.resolve("bin")).resolve("klamm"));
    assertEquals(onPath, Binary.find(Map.of("PATH", "/nowhere:" + onPath.getParent()), null));
  }

  @Test
  void missingBinaryErrorExplainsInstallation() {
    KlammException missing =
        assertThrows(KlammException.class, () -> Binary.find(Map.of("PATH", folder.toString()), null));
    assertEquals("BINARY_NOT_FOUND", missing.error());
    assertTrue(missing.getMessage().contains("cargo build"), missing.getMessage());
  }

  @Test
  void unsupportedPlatformErrorListsThePlatforms() {
    String message = Binary.notFound("freebsd-x86_64");
    assertTrue(message.contains("for freebsd-x86_64") && message.contains("only for linux-x86_64, "), message);
  }

  @Test
  void versionMismatchWarns() {
    assertNull(Client.warning(Client.VERSION));
    String warning = Client.warning("9.8.7");
    assertTrue(warning.contains("Use klamm-junit5 9.8.7, or a binary of version " + Client.VERSION), warning);
  }

  private static Path program(Path file) throws IOException {
    Files.writeString(file, "#!/bin/sh\n");
    assertTrue(file.toFile().setExecutable(true));
    return file;
  }

  private URL jar(String name, String content) throws IOException {
    Path jar = folder.resolve(name);
    try (OutputStream file = Files.newOutputStream(jar);
        JarOutputStream out = new JarOutputStream(file)) {
      out.putNextEntry(new ZipEntry("klamm"));
      out.write(content.getBytes(StandardCharsets.UTF_8));
      out.closeEntry();
    }
    return URI.create("jar:" + jar.toUri() + "!/klamm").toURL();
  }
}
