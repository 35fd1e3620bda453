package dev.holdfast.spring.starter.setups;

import dev.holdfast.testing.server.DatabaseProgram;

/** The database servers of a setup, and what routes the application's statements to them. */
enum Topology {
  POSTGRESQL(DatabaseProgram.POSTGRESQL, Router.NONE, Replica.NONE),
  MARIADB(DatabaseProgram.MARIADB, Router.NONE, Replica.NONE),
  MYSQL(DatabaseProgram.MYSQL, Router.NONE, Replica.NONE),
  PGBOUNCER(DatabaseProgram.POSTGRESQL, Router.PGBOUNCER, Replica.NONE),
  PGPOOL(DatabaseProgram.POSTGRESQL, Router.PGPOOL, Replica.STREAMING),
  PGPOOL_LAGGING(DatabaseProgram.POSTGRESQL, Router.PGPOOL, Replica.LAGGING),
  PGPOOL_LIST(DatabaseProgram.POSTGRESQL, Router.PGPOOL_LIST, Replica.STREAMING),
  PGPOOL_LIST_LAGGING(DatabaseProgram.POSTGRESQL, Router.PGPOOL_LIST, Replica.LAGGING),
  PGPOOL_UNPINNED_LAGGING(DatabaseProgram.POSTGRESQL, Router.PGPOOL_UNPINNED, Replica.LAGGING),
  MARIADB_REPLICATION(DatabaseProgram.MARIADB, Router.DRIVER, Replica.LAGGING),
  MARIADB_REPLICATION_WRITABLE(DatabaseProgram.MARIADB, Router.DRIVER, Replica.LAGGING_WRITABLE),
  MYSQL_REPLICATION(DatabaseProgram.MYSQL, Router.DRIVER, Replica.LAGGING),
  MYSQL_REPLICATION_WRITABLE(DatabaseProgram.MYSQL, Router.DRIVER, Replica.LAGGING_WRITABLE);

  enum Router {
    NONE,
    /** In transaction mode. */
    PGBOUNCER,
    /** By default, Pgpool-II sends a query that calls a volatile function to the primary. */
    PGPOOL,
    /** With a {@code write_function_list}, it sends all other functions to the standby. */
    PGPOOL_LIST,
    /** It sends queries to the standby even after a write in their transaction. */
    PGPOOL_UNPINNED,
    /** A {@code replication:} URL, with which the driver changes servers on {@code setReadOnly}. */
    DRIVER
  }

  enum Replica {
    NONE,
    STREAMING,
    LAGGING,
    /** With {@code read_only} off. */
    LAGGING_WRITABLE
  }

  final DatabaseProgram program;
  final Router router;
  final Replica replica;

  Topology(DatabaseProgram program, Router router, Replica replica) {
    this.program = program;
    this.router = router;
    this.replica = replica;
  }
}
