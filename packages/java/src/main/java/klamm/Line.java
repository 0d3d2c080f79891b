package klamm;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A scenario line as structured values, so that strings need no quoting. */
abstract class Line {
  private final String keyword;
  private final List<Object> args = new ArrayList<>();
  private final Map<String, Object> props = new LinkedHashMap<>();
  private final List<Object> block = new ArrayList<>();

  Line(String keyword, Object... args) {
    this.keyword = keyword;
    for (Object arg : args) {
      switch (arg) {
        case Object[] several -> this.args.addAll(Arrays.asList(several));
        case List<?> several -> this.args.addAll(several);
        case int[] ids -> Arrays.stream(ids).forEach(this.args::add);
        case null, default -> this.args.add(arg);
      }
    }
  }

  final void put(String name, Object value) {
    props.put(name, value);
  }

  final void hold(Line... lines) {
    Arrays.stream(lines).map(Line::json).forEach(block::add);
  }

  final Map<String, Object> json() {
    return Map.of("keyword", keyword, "args", args, "props", props, "block", block);
  }
}
