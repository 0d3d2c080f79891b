package klamm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.math.BigInteger;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests JSON parsing and serialization. */
class JsonTest {
  @Test
  void valuesRoundTrip() {
    Object value =
        Map.of("a \"b\" \\ \n\t\u0001 é 😀", Arrays.asList(1L, -2.5, true, null, Map.of(), Arrays.asList()));
    assertEquals(value, Json.read(Json.write(value)).value());
  }

  @Test
  void integersAreExact() {
    assertEquals(
        List.of(Long.MIN_VALUE, BigInteger.TWO.pow(63)), Json.read("[-9223372036854775808, 9223372036854775808]").value());
  }

  @Test
  void escapesAreRead() {
    assertEquals("/\b\f\r é 😀", Json.read(" \"\\/\\b\\f\\r \\u00e9 \\ud83d\\ude00\" ").text());
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "{", "[1", "{\"a\" 1}", "\"a", "\"\\u12\"", "\"\\x\"", "nope", "1 2", "NaN", "1f", "007"})
  void invalidJsonIsRejected(String text) {
    assertThrows(IllegalArgumentException.class, () -> Json.read(text));
  }
}
