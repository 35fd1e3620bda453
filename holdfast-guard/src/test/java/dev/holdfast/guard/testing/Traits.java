package dev.holdfast.guard.testing;

import dev.holdfast.guard.testing.Cluster.Target;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * How a {@link Wrapper} differs from an ordinary pool.
 *
 * @param all the differences
 * @param database null if no trait depends on it
 * @param options what the pools append to their URLs
 */
public record Traits(Set<Trait> all, @Nullable Database database, String options) {

  public enum Trait {
    AUTO_COMMIT_OFF,
    /** In its scope, lends one connection again and again, and defers closing it. */
    SHARES,
    /** Each such loan is a new object, which reports that it is closed after {@code close}. */
    NEW_HANDLES,
    /** The scope turns auto-commit off. */
    BEGINS,
    /** Leaves the commit to the end of the scope. */
    DEFERS_COMMIT,
    IGNORES_ROLLBACK,
    /** A rollback only makes the scope roll back at its end. */
    DEFERS_ROLLBACK,
    IGNORES_AUTO_COMMIT,
    /** Rejects multi-statement text with an {@code SQLException}. */
    REJECTS_CHECKED,
    REJECTS_UNCHECKED,
    /** Routes some reads to a writable, delayed replica. */
    REPLICA,
    /** Routes whole calls to a second primary. */
    TENANT,
    /** Routes with Spring's class, rather than with one that Holdfast cannot know. */
    SPRING_ROUTER,
    /** Selects a tenant for the transaction, whenever auto-commit is found or turned off. */
    SETS_LOCAL,
    /** Selects a tenant for the session when it lends a connection, and resets it at the close. */
    SETS_SESSION,
    /** Does either through {@code SELECT set_config}. */
    SET_CONFIG,
    /** Also changes a setting that Holdfast needs for its own statements. */
    SETS_LOCK_TIMEOUT,
    /** Keeps the pool's rollback from undoing the reset. */
    COMMITS_RESET,
    /** The pools are beans too, so that Holdfast sees the wrapper's statements. */
    POOL_IS_BEAN,
    /** A provider of Hibernate selects the tenant, rather than a data source. */
    HIBERNATE_PROVIDER,
    /** The pool begins a new connection's first transaction by selecting a schema. */
    POOL_SETS_SCHEMA,
    /** The pool has begun a transaction with a query, before the previous holder's commit. */
    POOL_RUNS_TEST_QUERY,
    /** Each run gets connections that have never been used. */
    NEW_CONNECTIONS,
    READ_COMMITTED,
    REPEATABLE_READ,
    /** Programs may send several statements in one string. */
    SCRIPTS,
    /** The pools hold the driver's own connections. No spy can then lose the lock within a step. */
    DIRECT,
    /** MySQL's user has this privilege, as the manual recommends. */
    REPLICATION_CLIENT
  }

  /** How that library behaves under {@code @DSTransactional}. */
  public static final List<Trait> DYNAMIC_DATASOURCE =
      List.of(Trait.SHARES, Trait.BEGINS, Trait.DEFERS_COMMIT, Trait.IGNORES_ROLLBACK);

  /** The number of consecutive indexes that cover every family of wrappers. */
  public static final int FAMILIES = 11;

  /** Indexes from this one on draw {@link Trait#DIRECT} wrappers. */
  static final int FIRST_DIRECT = 100 * FAMILIES;

  /** The offset of the wrappers with {@link Trait#REPLICATION_CLIENT}, direct or not. */
  static final int FIRST_GRANTED = 50 * FAMILIES;

  public Traits(Set<Trait> all) {
    this(all, null, "");
  }

  /** The index fixes the family, so that even a short run has one wrapper of each. */
  public static Traits draw(int index, Database database, SplittableRandom random) {
    Set<Trait> all = EnumSet.noneOf(Trait.class);
    int family = index % FAMILIES;
    boolean mixed = family == 6;
    if (family == 1) {
      all.addAll(DYNAMIC_DATASOURCE);
    } else if (random.nextInt(3) == 0) {
      all.add(Trait.AUTO_COMMIT_OFF);
    }
    if (family == 2 || family == 3 || (mixed && random.nextBoolean())) {
      all.add(family == 2 || (mixed && random.nextBoolean()) ? Trait.REPLICA : Trait.TENANT);
      if (random.nextBoolean()) {
        all.add(Trait.SPRING_ROUTER);
      }
    }
    if (family == 4 || (mixed && random.nextBoolean())) {
      all.add(random.nextBoolean() ? Trait.REJECTS_CHECKED : Trait.REJECTS_UNCHECKED);
    }
    if (family == 5 || (mixed && random.nextInt(4) > 0)) {
      all.add(Trait.SHARES);
      Trait rollback = random.nextBoolean() ? Trait.IGNORES_ROLLBACK : Trait.DEFERS_ROLLBACK;
      for (Trait trait :
          List.of(
              Trait.NEW_HANDLES,
              Trait.BEGINS,
              Trait.DEFERS_COMMIT,
              rollback,
              Trait.IGNORES_AUTO_COMMIT)) {
        if (random.nextInt(5) < 3) {
          all.add(trait);
        }
      }
    }
    drawSettings(all, family, database.isPostgresql(), random);
    if (index >= FIRST_DIRECT) {
      all.add(Trait.DIRECT);
      addIf(all, Trait.POOL_IS_BEAN, !new Traits(all).isBarePool());
    }
    addIf(
        all,
        Trait.REPLICATION_CLIENT,
        database == Database.MYSQL && index % FIRST_DIRECT >= FIRST_GRANTED);
    Map<String, String> options = DriverOptions.draw(database, random);
    if (!all.contains(Trait.REJECTS_CHECKED)
        && !all.contains(Trait.REJECTS_UNCHECKED)
        && (family == 0 || random.nextBoolean())) {
      all.add(Trait.SCRIPTS);
      if (!database.isPostgresql()) {
        options.put("allowMultiQueries", "true");
      }
    }
    String query = options.entrySet().stream().map(it -> "&" + it).collect(Collectors.joining());
    return new Traits(all, database, System.getProperty("generated.options", query));
  }

  private static void drawSettings(
      Set<Trait> all, int family, boolean postgresql, SplittableRandom random) {
    if (family == 10) {
      all.add(Trait.AUTO_COMMIT_OFF);
      all.add(
          postgresql && random.nextBoolean() ? Trait.POOL_SETS_SCHEMA : Trait.POOL_RUNS_TEST_QUERY);
    }
    if ((family >= 7 && family <= 9) || (family > 1 && random.nextInt(3) == 0)) {
      boolean local = postgresql && (family == 7 || random.nextBoolean());
      all.add(local ? Trait.SETS_LOCAL : Trait.SETS_SESSION);
      addIf(all, Trait.SET_CONFIG, postgresql && random.nextInt(3) == 0);
      addIf(all, Trait.SETS_LOCK_TIMEOUT, random.nextBoolean());
      addIf(all, Trait.POOL_IS_BEAN, family == 8 || (family < 7 && random.nextInt(3) == 0));
      addIf(all, Trait.HIBERNATE_PROVIDER, family == 9);
      // A provider does not see Hibernate turn auto-commit off.
      addIf(all, Trait.AUTO_COMMIT_OFF, family == 9 && (local || random.nextBoolean()));
      boolean undoable = postgresql && !local && all.contains(Trait.AUTO_COMMIT_OFF);
      addIf(all, Trait.COMMITS_RESET, undoable && random.nextBoolean());
    }
    // Fencing makes Hibernate borrow at the begin, where this query would take the snapshot.
    boolean queriesEarly = all.contains(Trait.HIBERNATE_PROVIDER) && all.contains(Trait.SET_CONFIG);
    Trait isolation = postgresql ? Trait.REPEATABLE_READ : Trait.READ_COMMITTED;
    addIf(all, isolation, random.nextInt(3) == 0 && !queriesEarly);
    addIf(
        all, Trait.NEW_CONNECTIONS, random.nextInt(4) == 0 || all.contains(Trait.POOL_SETS_SCHEMA));
  }

  private static void addIf(Set<Trait> all, Trait trait, boolean condition) {
    if (condition) {
      all.add(trait);
    }
  }

  public boolean has(Trait trait) {
    return all.contains(trait);
  }

  /** Whether the servers do not tell the application's user if they are replicas. */
  boolean hidesReplication() {
    return database == Database.MYSQL && !has(Trait.REPLICATION_CLIENT);
  }

  boolean setsTenant() {
    return has(Trait.SETS_LOCAL) || has(Trait.SETS_SESSION);
  }

  /** Whether the pool rolls the wrapper's reset back, so that even unfenced the tenant can stay. */
  boolean losesReset() {
    return has(Trait.SETS_SESSION)
        && (has(Trait.AUTO_COMMIT_OFF) || has(Trait.SHARES))
        && !has(Trait.COMMITS_RESET)
        && database.isPostgresql();
  }

  /** Whether the data source bean is the pool itself. */
  boolean isBarePool() {
    return isOrdinary() && !has(Trait.TENANT) && (!setsTenant() || has(Trait.HIBERNATE_PROVIDER));
  }

  /** Whether each loan is exclusive and each statement reaches a primary: no call is refused. */
  boolean isOrdinary() {
    return Stream.of(Trait.SHARES, Trait.REJECTS_CHECKED, Trait.REJECTS_UNCHECKED, Trait.REPLICA)
        .noneMatch(this::has);
  }

  /** The server to which programs write. */
  public Target home() {
    return has(Trait.TENANT) ? Target.TENANT : Target.PRIMARY;
  }

  @Override
  public String toString() {
    return all.toString();
  }
}
