package billing;

/** The value of a record in {@code receipts}. */
record Receipt(String orderId, long cents) {}
