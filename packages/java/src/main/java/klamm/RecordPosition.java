package klamm;

/**
 * The position at which a record was written.
 *
 * @param partition the partition index
 * @param offset the offset
 */
public record RecordPosition(int partition, long offset) {
  static RecordPosition of(Json record) {
    return new RecordPosition(record.get("partition").id(), record.get("offset").number());
  }
}
