package dev.holdfast.guard.fence;

import dev.holdfast.guard.jdbc.FencedDatabase;
import java.sql.SQLException;
import java.util.List;

/** A program that commits this many deposits if nothing interferes, and where to run it. */
record CommitPath(String name, int deposits, List<Setup> setups, Body body) {

  interface Body {
    void run(FenceFixture holder) throws SQLException;
  }

  static CommitPath of(String name, int deposits, List<Setup> setups, Body body) {
    return new CommitPath(name, deposits, setups, body);
  }

  static CommitPath plain(
      String name, int deposits, List<Setup> setups, FencedDatabase.Action<RuntimeException> work) {
    return of(name, deposits, setups, holder -> holder.plain(work));
  }

  @Override
  public String toString() {
    return name;
  }
}
