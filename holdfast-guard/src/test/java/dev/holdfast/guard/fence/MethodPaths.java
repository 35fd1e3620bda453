package dev.holdfast.guard.fence;

import static dev.holdfast.guard.fence.FenceFixture.borrow;
import static dev.holdfast.guard.fence.FenceFixture.deposit;
import static dev.holdfast.guard.fence.FenceFixture.execute;
import static dev.holdfast.guard.fence.FenceFixture.read;
import static dev.holdfast.guard.fence.FenceFixture.use;
import static dev.holdfast.guard.fence.Ledger.DEPOSIT;
import static dev.holdfast.guard.fence.Setup.H2;
import static dev.holdfast.guard.fence.Setup.MARIADB;
import static dev.holdfast.guard.fence.Setup.POSTGRESQL;
import static dev.holdfast.guard.fence.Setup.POSTGRESQL_LOCK_ROW;

import dev.holdfast.guard.fence.proxy.FencedConnection;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.util.List;
import java.util.stream.Stream;
import org.postgresql.PGConnection;

/** The further ways in which a framework or a wrapper can commit a fenced method's write. */
final class MethodPaths {

  private MethodPaths() {}

  static Stream<CommitPath> all() {
    return Stream.of(
        CommitPath.of(
            "method with auto-commit",
            1,
            List.of(POSTGRESQL),
            holder -> holder.method(FenceFixture::deposit)),
        CommitPath.of(
            "connection that was borrowed before the method",
            1,
            List.of(H2),
            holder -> {
              try (Connection early = borrow(holder.pool);
                  PreparedStatement statement = early.prepareStatement(DEPOSIT)) {
                holder.call().run(statement::executeUpdate);
              }
            }),
        CommitPath.of(
            "connection that stays open after the method",
            1,
            List.of(POSTGRESQL),
            holder -> {
              try (Connection open = borrow(holder.pool)) {
                open.setAutoCommit(false);
                holder.call().run(() -> execute(open, "SELECT deposit()"));
                open.commit();
              }
            }),
        CommitPath.of(
            "framework that checks, and commits beneath the proxy",
            1,
            List.of(POSTGRESQL),
            holder ->
                holder.transactionalMethod(it -> {
                  deposit(it);
                  FencedConnection.require(it).resolve().transaction().checks.beforeCommit();
                  holder.pool.commitUnseen();
                })),
        CommitPath.of(
            "wrapper that commits",
            2,
            List.of(POSTGRESQL, MARIADB),
            holder -> {
              holder.beginUnseen();
              holder.method(it -> {
                deposit(it);
                holder.pool.commitUnseen();
                deposit(it);
                holder.pool.commitUnseen();
              });
            }),
        CommitPath.of(
            "wrapper that commits a function",
            1,
            List.of(POSTGRESQL, MARIADB),
            holder -> {
              holder.beginUnseen();
              holder.method(it -> {
                execute(it, "SELECT deposit()");
                holder.pool.commitUnseen();
              });
            }),
        CommitPath.of(
            "wrapper that commits the driver's write",
            1,
            List.of(POSTGRESQL),
            holder -> {
              holder.beginUnseen();
              holder.method(it -> {
                deposit((Connection) it.unwrap(PGConnection.class));
                holder.pool.commitUnseen();
              });
            }),
        CommitPath.of(
            "wrapper that commits after the close",
            1,
            List.of(POSTGRESQL),
            holder -> {
              holder.method(it -> {
                it.setAutoCommit(false);
                deposit(it);
              });
              holder.pool.commitUnseen();
            }),
        CommitPath.of(
            "wrapper that commits a function after the close",
            1,
            List.of(POSTGRESQL),
            holder -> {
              holder.method(it -> {
                it.setAutoCommit(false);
                execute(it, "SELECT deposit()");
              });
              holder.pool.commitUnseen();
            }),
        CommitPath.of(
            "wrapper that ignores a rollback",
            1,
            List.of(POSTGRESQL, MARIADB),
            holder -> {
              holder.pool.ignoredMethod = "rollback";
              holder.method(it -> {
                it.setAutoCommit(false);
                deposit(it);
                it.rollback();
              });
              holder.pool.commitUnseen();
            }),
        CommitPath.of(
            "wrapper with work open",
            2,
            List.of(POSTGRESQL, MARIADB, POSTGRESQL_LOCK_ROW),
            holder -> {
              holder.beginUnseen("UPDATE account SET id = 1");
              holder.method(it -> {
                deposit(it);
                holder.pool.commitUnseen();
                deposit(it);
                holder.pool.commitUnseen();
              });
            }),
        CommitPath.of(
            "wrapper with work open, and a view",
            1,
            List.of(POSTGRESQL_LOCK_ROW),
            holder -> {
              holder.beginUnseen("UPDATE account SET id = 1");
              holder.method(it -> {
                execute(it, "SELECT * FROM depositing");
                holder.pool.commitUnseen();
              });
            }),
        CommitPath.of(
            "wrapper with a setting open",
            1,
            List.of(POSTGRESQL),
            holder -> {
              holder.beginUnseen("SET LOCAL app.tenant = 1");
              holder.transactionalMethod(FenceFixture::deposit);
            }),
        CommitPath.of(
            "second borrower of the same session",
            1,
            List.of(POSTGRESQL),
            holder -> {
              holder.pool.shares = true;
              holder.transactionalMethod(it -> {
                deposit(it);
                use(holder.pool, Connection::commit);
              });
            }),
        CommitPath.of(
            "caller's transaction",
            2,
            List.of(POSTGRESQL, MARIADB, POSTGRESQL_LOCK_ROW),
            holder -> {
              try (Connection callers = borrow(holder.pool)) {
                callers.setAutoCommit(false);
                read(callers);
                holder.call().join(callers, () -> deposit(callers));
                deposit(callers);
                callers.commit();
              }
            }),
        CommitPath.of(
            "caller's transaction, without a statement of the method",
            1,
            List.of(POSTGRESQL),
            holder -> {
              try (Connection callers = borrow(holder.pool)) {
                callers.setAutoCommit(false);
                deposit(callers);
                holder.call().join(callers, () -> {});
                callers.commit();
              }
            }));
  }
}
