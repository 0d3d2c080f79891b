package klamm;

import java.util.List;

/**
 * A request that a client sent.
 *
 * @param atMs the cluster time at which the request arrived, in milliseconds
 * @param client the {@code client.id}
 * @param broker the id of the broker that received the request
 * @param api the name of the API, such as {@code Produce}
 * @param version the API version
 * @param topics the topics that the request is about
 * @param partitions the partitions, such as {@code orders-0}. An incremental fetch has all of its session
 * @param summary a description of the request's contents, such as its offsets and its group
 * @param outcome {@code pending}, {@code responded}, {@code damaged}, {@code no-response},
 *     {@code closed-by-broker} or {@code closed-by-client}
 * @param errors the names of the error codes in the response
 * @param faults the faults that fired at the request
 */
public record SentRequest(
    double atMs,
    String client,
    int broker,
    String api,
    int version,
    List<String> topics,
    List<String> partitions,
    String summary,
    String outcome,
    List<String> errors,
    List<AppliedFault> faults) {
  static SentRequest of(Json request) {
    return new SentRequest(
        request.get("at_ms").real(),
        request.get("client").text(),
        request.get("broker").id(),
        request.get("api").text(),
        request.get("version").id(),
        request.get("topics").list().stream().map(Json::text).toList(),
        request.get("partitions").list().stream().map(Json::text).toList(),
        request.get("summary").text(),
        request.get("outcome").text(),
        request.get("errors").list().stream().map(Json::text).toList(),
        request.get("faults").list().stream().map(AppliedFault::of).toList());
  }
}
