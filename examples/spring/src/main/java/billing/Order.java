package billing;

/** The value of a record in {@code orders}. */
record Order(String id, long cents) {}
