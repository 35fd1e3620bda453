package dev.holdfast.spring.starter.fenced;

import dev.holdfast.guard.testing.Case;
import dev.holdfast.guard.testing.Cluster;
import dev.holdfast.guard.testing.Cluster.Target;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.Store;
import dev.holdfast.guard.testing.Traits;
import dev.holdfast.guard.testing.Traits.Trait;
import dev.holdfast.spring.starter.fenced.RecordedApplication.Option;
import dev.holdfast.spring.starter.fenced.RecordedDatabases.Product;
import dev.holdfast.testing.server.DatabaseProgram;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.springframework.util.FileSystemUtils;

/**
 * Records what generated programs send to one kind of database, and how they end. The same seed
 * gives the same file, so two builds of the library can be compared; see {@code dev/record-fence}.
 * It uses only the library's public API.
 *
 * <p>Arguments: the database, {@code small} or {@code full}, and the file to write.
 */
final class FenceRecorder {

  /** A setup that the generator of wrappers draws rarely or never. */
  private record Extra(List<Trait> traits, List<Option> options) {}

  private static final List<Extra> EXTRAS =
      List.of(
          new Extra(List.of(), List.of(Option.UNPROXIED)),
          new Extra(List.of(), List.of(Option.UNPROXIED, Option.JPA)),
          new Extra(Traits.DYNAMIC_DATASOURCE, List.of(Option.UNPROXIED)),
          new Extra(
              List.of(
                  Trait.AUTO_COMMIT_OFF,
                  Trait.POOL_RUNS_TEST_QUERY,
                  Trait.REPEATABLE_READ,
                  Trait.SETS_LOCAL),
              List.of()),
          new Extra(List.of(), List.of(Option.LAZY)),
          new Extra(List.of(Trait.REPLICA), List.of(Option.LAZY, Option.READ_ONLY_REPLICA)),
          new Extra(List.of(Trait.REPLICA, Trait.SPRING_ROUTER), List.of(Option.READ_ONLY_REPLICA)),
          new Extra(
              List.of(Trait.REPLICA, Trait.AUTO_COMMIT_OFF, Trait.SETS_LOCAL),
              List.of(Option.READ_ONLY_REPLICA)),
          new Extra(List.of(Trait.REPLICA), List.of(Option.LAZY)),
          new Extra(
              List.of(Trait.AUTO_COMMIT_OFF, Trait.POOL_RUNS_TEST_QUERY, Trait.REPEATABLE_READ),
              List.of()));

  private final Product product;
  private final boolean full;
  private final RecordWriter writer;

  private FenceRecorder(Product product, boolean full, RecordWriter writer) {
    this.product = product;
    this.full = full;
    this.writer = writer;
  }

  public static void main(String[] args) throws IOException, SQLException {
    System.setProperty("seed", System.getProperty("seed", "1"));
    // HikariCP then reports each loan to the driver, and tests no connection that has been idle.
    System.setProperty("com.zaxxer.hikari.enableRequestBoundaries", "true");
    System.setProperty("com.zaxxer.hikari.aliveBypassWindowMs", "86400000");
    Product product = Product.valueOf(args[0].toUpperCase(Locale.ROOT));
    try (PrintWriter out = new PrintWriter(Files.newBufferedWriter(Path.of(args[2])))) {
      FenceRecorder recorder =
          new FenceRecorder(product, args[1].equals("full"), new RecordWriter(out));
      if (product.isEmbedded()) {
        recorder.recordEmbedded();
      } else {
        recorder.recordOnServers();
      }
      out.println("== end");
    }
  }

  private void recordOnServers() throws SQLException {
    try (Cluster cluster = new Cluster(DatabaseProgram.valueOf(product.name()))) {
      // Both are set up first, so that replication has nothing to catch up with.
      try (RecordedDatabases memory = RecordedDatabases.on(cluster, Store.MEMORY);
          RecordedDatabases sql = RecordedDatabases.on(cluster, Store.SQL)) {
        record(memory);
        record(sql);
      }
    }
  }

  private void recordEmbedded() throws IOException, SQLException {
    Path folder = Files.createTempDirectory("holdfast-record-");
    String url =
        product == Product.H2
            ? "jdbc:h2:mem:%s;DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=1"
            : "jdbc:sqlite:" + folder + "/%s?busy_timeout=0&journal_mode=WAL&synchronous=OFF";
    try (RecordedDatabases databases = RecordedDatabases.embedded(product, url::formatted)) {
      record(databases);
    } finally {
      FileSystemUtils.deleteRecursively(folder);
    }
  }

  private void record(RecordedDatabases databases) throws SQLException {
    for (Target target : List.of(Target.PRIMARY, Target.TENANT)) {
      var jdbc = Database.jdbc(databases.url(target));
      jdbc.execute("CREATE TABLE fenced_row (id INT PRIMARY KEY, amount INT, fence BIGINT)");
      jdbc.execute("INSERT INTO fenced_row VALUES (1, 0, 0)");
    }
    int drawn = Traits.FAMILIES * (full && !product.isEmbedded() ? 2 : 1);
    for (int index = 0; index < drawn + EXTRAS.size(); index++) {
      String path = product + "/" + databases.store + "/" + index;
      if (!isSelected(databases, index, path)) {
        continue;
      }
      if (index < drawn) {
        Database database = product.isEmbedded() ? Database.MARIADB : database();
        record(path, databases, Traits.draw(index, database, Case.random(path)), List.of());
      } else {
        Extra extra = EXTRAS.get(index - drawn);
        Traits traits = new Traits(Set.copyOf(extra.traits()), database(), "");
        record(path, databases, traits, extra.options());
      }
    }
  }

  private void record(String path, RecordedDatabases databases, Traits wanted, List<Option> given)
      throws SQLException {
    Traits traits = supported(wanted);
    Set<Option> options = EnumSet.noneOf(Option.class);
    options.addAll(given);
    if (traits.has(Trait.HIBERNATE_PROVIDER)) {
      options.add(Option.JPA);
    }
    if ((product.isEmbedded() && wanted.has(Trait.REPLICA))
        || (product == Product.SQLITE && options.contains(Option.JPA))) {
      return;
    }
    long start = System.nanoTime();
    try (RecordedApplication application =
        new RecordedApplication(path, databases, writer, traits, options)) {
      application.record(full ? 32 : 6);
    }
    System.out.printf("%s took %d ms%n", path, (System.nanoTime() - start) / 1_000_000);
  }

  /** In a small run, only the scope of dynamic-datasource and the replica meet both stores. */
  private boolean isSelected(RecordedDatabases databases, int index, String path) {
    if (!Case.ONLY.isEmpty()) {
      return (path + "/").startsWith(Case.ONLY + "/");
    }
    int turn = index + (product == Product.MARIADB ? 1 : 0);
    return full
        || product.isEmbedded()
        || index == 1
        || index == 2
        || databases.store == (turn % 2 == 0 ? Store.SQL : Store.MEMORY);
  }

  private Traits supported(Traits wanted) {
    Set<Trait> all = EnumSet.noneOf(Trait.class);
    all.addAll(wanted.all());
    if (product != Product.POSTGRESQL) {
      all.remove(Trait.SETS_LOCAL);
    }
    if (product.isEmbedded()) {
      all.removeAll(List.of(Trait.SCRIPTS, Trait.SETS_LOCK_TIMEOUT, Trait.READ_COMMITTED));
    }
    if (product == Product.SQLITE) {
      all.removeAll(List.of(Trait.SETS_SESSION, Trait.HIBERNATE_PROVIDER));
    }
    return new Traits(all, database(), product.isEmbedded() ? "" : wanted.options());
  }

  /** The generators treat SQLite like H2. */
  private Database database() {
    return product.isEmbedded() ? Database.H2 : Database.valueOf(product.name());
  }
}
