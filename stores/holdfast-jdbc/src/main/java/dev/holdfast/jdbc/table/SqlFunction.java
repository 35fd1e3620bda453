package dev.holdfast.jdbc.table;

import java.sql.SQLException;

/** A function that accesses the database. */
@FunctionalInterface
public interface SqlFunction<A, R> {
  R apply(A argument) throws SQLException;
}
