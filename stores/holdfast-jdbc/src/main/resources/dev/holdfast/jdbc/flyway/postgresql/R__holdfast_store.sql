CREATE TABLE IF NOT EXISTS holdfast_session (
  id BYTEA NOT NULL PRIMARY KEY,
  expires BIGINT NOT NULL
) WITH (fillfactor = 50);

CREATE TABLE IF NOT EXISTS holdfast_resource (
  name BYTEA NOT NULL PRIMARY KEY,
  version BIGINT NOT NULL,
  fence BIGINT NOT NULL,
  state BYTEA NOT NULL,
  UNIQUE (name, fence)
) WITH (fillfactor = 50, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 10000);
