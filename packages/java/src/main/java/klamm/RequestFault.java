package klamm;

import java.util.LinkedHashMap;
import java.util.Map;

/** The base of the request fault builders. Collects filters until an action is chosen. */
abstract class RequestFault {
  private final Api api;
  private final String keyword;
  private final String name;
  private final Map<String, Object> props = new LinkedHashMap<>();

  RequestFault(Api api, String name) {
    this(api, "fault", name);
  }

  RequestFault(Api api, String keyword, String name) {
    this.api = api;
    this.keyword = keyword;
    this.name = name;
  }

  final void put(String property, Object value) {
    props.put(property, value);
  }

  /** Returns the filters as query parameters, each preceded by an ampersand. */
  final String queryParameters() {
    StringBuilder query = new StringBuilder(name == null ? "" : "&api=" + Api.part(name));
    props.forEach((key, value) -> query.append('&').append(key).append('=').append(Api.part(value.toString())));
    return query.toString();
  }

  /** Injects the fault. The builder can be reused for another fault. */
  final Fault inject(String property, Object value) {
    Step fault = name == null ? new Step(keyword) : new Step(keyword, name);
    props.forEach(fault::put);
    fault.put(property, value);
    return Fault.inject(api, fault).get(0);
  }
}
