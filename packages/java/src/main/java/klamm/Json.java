package klamm;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * A JSON value, with the minimal parsing and serialization that the control API needs.
 *
 * @param value a map, list, string, {@code Long}, {@code BigInteger}, {@code Double}, {@code Boolean} or null
 */
record Json(Object value) {
  /** Parses a string that contains exactly one value. */
  static Json read(String text) {
    Reader reader = new Reader(text);
    Object value = reader.value();
    reader.skip();
    if (reader.at < text.length()) {
      throw reader.syntaxError("the end of the input");
    }
    return new Json(value);
  }

  /** Serializes maps, lists, strings, numbers and booleans. Other values use {@code toString}. */
  static String write(Object value) {
    StringBuilder out = new StringBuilder();
    write(value, out);
    return out.toString();
  }

  /** Returns a field of an object, or a JSON null if it is missing. */
  Json get(String name) {
    return new Json(value instanceof Map<?, ?> fields ? fields.get(name) : null);
  }

  /** Returns the array's elements, or an empty list if this is not an array. */
  List<Json> list() {
    return value instanceof List<?> items ? items.stream().map(Json::new).toList() : List.of();
  }

  /** Returns an object's fields as strings, or an empty map if this is not an object. */
  Map<String, String> texts() {
    Map<String, String> texts = new LinkedHashMap<>();
    if (value instanceof Map<?, ?> fields) {
      fields.forEach((name, field) -> texts.put(name.toString(), new Json(field).text()));
    }
    return texts;
  }

  /** Returns the value as a string, or null. */
  String text() {
    return value == null ? null : value.toString();
  }

  boolean flag() {
    return Boolean.TRUE.equals(value);
  }

  double real() {
    return value instanceof Number number ? number.doubleValue() : 0;
  }

  /** Returns the value as an integer, or -1 if it is absent, as in the Kafka protocol. */
  long number() {
    return value instanceof Number number ? number.longValue() : -1;
  }

  /** Like {@link #number}, for values that fit in an int. */
  int id() {
    return Math.toIntExact(number());
  }

  List<Integer> ids() {
    return list().stream().map(Json::id).toList();
  }

  private static void write(Object value, StringBuilder out) {
    if (value instanceof Map<?, ?> fields) {
      String before = "{";
      for (Map.Entry<?, ?> field : fields.entrySet()) {
        out.append(before);
        quote(field.getKey().toString(), out);
        out.append(':');
        write(field.getValue(), out);
        before = ",";
      }
      out.append(fields.isEmpty() ? "{}" : "}");
    } else if (value instanceof Iterable<?> items) {
      out.append('[');
      String before = "";
      for (Object item : items) {
        out.append(before);
        write(item, out);
        before = ",";
      }
      out.append(']');
    } else if (value == null || value instanceof Number || value instanceof Boolean) {
      out.append(value);
    } else {
      quote(value.toString(), out);
    }
  }

  private static void quote(String text, StringBuilder out) {
    out.append('"');
    for (int at = 0; at < text.length(); at++) {
      char c = text.charAt(at);
      if (c == '"' || c == '\\') {
        out.append('\\').append(c);
      } else if (c < ' ') {
        out.append(String.format("\\u%04x", (int) c));
      } else {
        out.append(c);
      }
    }
    out.append('"');
  }

  /** A recursive descent parser. */
  private static final class Reader {
    private static final Pattern INTEGER = Pattern.compile("-?(?:0|[1-9]\\d*)");
    private static final Pattern NUMBER = Pattern.compile(INTEGER + "(?:\\.\\d+)?(?:[eE][+-]?\\d+)?");
    /** The maximum nesting, so that no record's text can overflow the stack. */
    private static final int MAX_DEPTH = 1000;

    private final String text;
    private int at;
    private int depth;

    Reader(String text) {
      this.text = text;
    }

    Object value() {
      skip();
      char c = at < text.length() ? text.charAt(at) : ' ';
      if (++depth > MAX_DEPTH) {
        throw syntaxError("at most " + MAX_DEPTH + " levels");
      }
      Object value =
          switch (c) {
            case '{' -> object();
            case '[' -> array();
            case '"' -> string();
            default -> word();
          };
      depth--;
      return value;
    }

    void skip() {
      while (at < text.length() && Character.isWhitespace(text.charAt(at))) {
        at++;
      }
    }

    IllegalArgumentException syntaxError(String wanted) {
      return new IllegalArgumentException(
          "invalid JSON: expected " + wanted + " at character " + at + " of " + text);
    }

    private boolean consume(char wanted) {
      skip();
      boolean there = at < text.length() && text.charAt(at) == wanted;
      at += there ? 1 : 0;
      return there;
    }

    private Map<String, Object> object() {
      Map<String, Object> fields = new LinkedHashMap<>();
      consume('{');
      if (consume('}')) {
        return fields;
      }
      do {
        skip();
        String name = string();
        if (!consume(':')) {
          throw syntaxError("a colon");
        }
        fields.put(name, value());
      } while (consume(','));
      if (!consume('}')) {
        throw syntaxError("the end of an object");
      }
      return fields;
    }

    private List<Object> array() {
      List<Object> items = new ArrayList<>();
      consume('[');
      if (consume(']')) {
        return items;
      }
      do {
        items.add(value());
      } while (consume(','));
      if (!consume(']')) {
        throw syntaxError("the end of an array");
      }
      return items;
    }

    private String string() {
      if (!consume('"')) {
        throw syntaxError("a string");
      }
      String plain = unescapedRun();
      StringBuilder out = null;
      while (at < text.length() && text.charAt(at) == '\\') {
        at++;
        out = out == null ? new StringBuilder(plain) : out;
        out.append(escaped()).append(unescapedRun());
      }
      if (!consume('"')) {
        throw syntaxError("the end of a string");
      }
      return out == null ? plain : out.toString();
    }

    /** Reads up to the next quote or backslash. */
    private String unescapedRun() {
      int from = at;
      while (at < text.length() && text.charAt(at) != '"' && text.charAt(at) != '\\') {
        at++;
      }
      return text.substring(from, at);
    }

    private char escaped() {
      char c = at < text.length() ? text.charAt(at++) : ' ';
      return switch (c) {
        case 'n' -> '\n';
        case 't' -> '\t';
        case 'r' -> '\r';
        case 'b' -> '\b';
        case 'f' -> '\f';
        case '"', '\\', '/' -> c;
        case 'u' -> {
          if (at + 4 > text.length()) {
            throw syntaxError("four digits");
          }
          at += 4;
          yield (char) Integer.parseInt(text, at - 4, at, 16);
        }
        default -> throw syntaxError("an escaped character");
      };
    }

    private Object word() {
      int from = at;
      while (at < text.length() && ",]}:".indexOf(text.charAt(at)) < 0 && text.charAt(at) > ' ') {
        at++;
      }
      String word = text.substring(from, at);
      return switch (word) {
        case "null" -> null;
        case "true" -> true;
        case "false" -> false;
        default -> number(word);
      };
    }

    private Object number(String word) {
      if (INTEGER.matcher(word).matches()) {
        BigInteger integer = new BigInteger(word);
        return integer.bitLength() < Long.SIZE ? (Object) integer.longValue() : integer;
      }
      if (!NUMBER.matcher(word).matches()) {
        throw syntaxError("a value, not " + word);
      }
      return Double.valueOf(word);
    }
  }
}
