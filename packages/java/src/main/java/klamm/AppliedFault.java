package klamm;

/**
 * A fault that fired at a request.
 *
 * @param id the fault's id
 * @param effect what the fault did, such as {@code dropped the request}
 */
public record AppliedFault(int id, String effect) {
  static AppliedFault of(Json fault) {
    return new AppliedFault(fault.get("id").id(), fault.get("effect").text());
  }
}
