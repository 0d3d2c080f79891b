CREATE TABLE IF NOT EXISTS charges (
  order_id text PRIMARY KEY,
  cents bigint NOT NULL CHECK (cents > 0)
);
