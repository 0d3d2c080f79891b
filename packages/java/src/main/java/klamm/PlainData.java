package klamm;

import java.lang.reflect.Array;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.time.temporal.TemporalAccessor;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;

/** Converts the data of a {@link NewRecord} to the text that the cluster encodes. */
final class PlainData {
  private static final int MAX_DEPTH = 200;

  private PlainData() {}

  /** Returns a string as it is, and other data as JSON. {@code path} names the data in errors. */
  static String text(Object data, String path) {
    Object json = convert(data, path, 0);
    return json instanceof String text ? text : Json.write(json);
  }

  private static Object convert(Object data, String path, int depth) {
    if (depth > MAX_DEPTH) {
      throw new IllegalArgumentException(
          "cannot produce data with more than " + MAX_DEPTH + " levels; check whether it contains itself");
    }
    return switch (data) {
      case null -> null;
      case Boolean flag -> flag;
      case Double _, Float _ when !Double.isFinite(((Number) data).doubleValue()) ->
          throw new IllegalArgumentException(
              "cannot produce " + path + ": JSON has no number " + data + "; pass a finite number, or encoded bytes");
      case Number number -> number;
      case CharSequence _, Character _, UUID _, TemporalAccessor _ -> data.toString();
      case Enum<?> constant -> constant.name();
      case Optional<?> optional -> convert(optional.orElse(null), path, depth + 1);
      case Map<?, ?> map -> object(map, path, depth);
      case Record record -> object(components(record, path), path, depth);
      case Collection<?> items -> array(items, path, depth);
      case byte[] _ ->
          throw new IllegalArgumentException(
              "cannot produce " + path + ": JSON has no bytes; pass the string that the schema's JSON encoding uses");
      case Object array when array.getClass().isArray() ->
          array(IntStream.range(0, Array.getLength(array)).mapToObj(i -> Array.get(array, i)).toList(), path, depth);
      default ->
          throw new IllegalArgumentException(
              "cannot produce "
                  + path
                  + ": "
                  + data.getClass().getName()
                  + " is not plain data; pass a Java record, a Map, a List, a JSON string or bytes");
    };
  }

  private static Map<String, Object> object(Map<?, ?> map, String path, int depth) {
    Map<String, Object> fields = new LinkedHashMap<>();
    for (Map.Entry<?, ?> entry : map.entrySet()) {
      String name = text(entry.getKey(), "a key of " + path);
      fields.put(name, convert(entry.getValue(), path + "." + name, depth + 1));
    }
    return fields;
  }

  private static List<Object> array(Collection<?> items, String path, int depth) {
    List<Object> converted = new ArrayList<>();
    for (Object item : items) {
      converted.add(convert(item, path + "[" + converted.size() + "]", depth + 1));
    }
    return converted;
  }

  private static Map<String, Object> components(Record record, String path) {
    Map<String, Object> components = new LinkedHashMap<>();
    for (RecordComponent component : record.getClass().getRecordComponents()) {
      Method accessor = component.getAccessor();
      String problem = "cannot produce " + path + "." + component.getName() + ": ";
      try {
        // The records of a test are rarely public.
        accessor.trySetAccessible();
        components.put(component.getName(), accessor.invoke(record));
      } catch (IllegalAccessException e) {
        throw new IllegalArgumentException(
            problem + record.getClass().getName() + " is not accessible; open its package to klamm.junit5", e);
      } catch (InvocationTargetException e) {
        throw new IllegalArgumentException(problem + "its accessor threw " + e.getCause(), e);
      }
    }
    return components;
  }
}
