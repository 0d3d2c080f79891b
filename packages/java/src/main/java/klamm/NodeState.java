package klamm;

/**
 * A snapshot of a broker or controller.
 *
 * @param id the node id
 * @param role {@code broker} or {@code controller}
 * @param address the broker's client address, or null for a controller
 * @param rack a broker's rack; null if it has none
 * @param state {@code up}, {@code down}, {@code paused}, {@code waiting} or {@code not-ready}
 * @param up whether the process was running
 * @param fenced whether the broker was fenced or not registered with the controller
 */
public record NodeState(
    int id, String role, String address, String rack, String state, boolean up, boolean fenced) {
  static NodeState of(Json node) {
    return new NodeState(
        node.get("id").id(),
        node.get("role").text(),
        node.get("address").text(),
        node.get("rack").text(),
        node.get("state").text(),
        node.get("up").flag(),
        node.get("fenced").flag());
  }
}
