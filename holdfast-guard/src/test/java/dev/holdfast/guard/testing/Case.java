package dev.holdfast.guard.testing;

import dev.holdfast.testing.Depth;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A generated wrapper with its programs. All of it depends only on the seed and the path, so that
 * it can run alone.
 *
 * @param database the kind of all its servers
 * @param store where the locks are
 * @param index selects the wrapper
 */
public record Case(Database database, Store store, int index) {

  static final long SEED = Depth.seed();
  public static final String ONLY = System.getProperty("generated.case", "");
  static final Size SIZE = Size.current();
  private static final int WRAPPERS =
      Traits.FAMILIES * Integer.getInteger("generated.scale", SIZE.wrappersPerFamily);

  /** The calls of programs from this number on declare a transaction. */
  static final int FIRST_TRANSACTIONAL = 50;

  /** Programs from this number on run through {@code FencedDatabase}, and not the annotation. */
  public static final int FIRST_OF_DATABASE = 100;

  public static Case of(String path) {
    String[] parts = path.split("/", -1);
    return new Case(
        Database.valueOf(parts[0]), Store.valueOf(parts[1]), Integer.parseInt(parts[2]));
  }

  /** Whether this run has the same programs as CI. */
  static boolean isRunOfCi() {
    return SIZE == Size.CI
        && SEED == 1
        && Stream.of("case", "scale", "options")
            .allMatch(option -> System.getProperty("generated." + option, "").isEmpty());
  }

  /** The cases of this run. */
  public static List<Case> on(Database database) {
    List<Case> cases = new ArrayList<>();
    for (Store store : List.of(Store.MEMORY, Store.SQL)) {
      for (int index :
          replayedOr(2, IntStream.concat(withoutGrant(database), withGrant(database)))) {
        cases.add(new Case(database, store, index));
      }
    }
    cases.removeIf(it -> ONLY.isEmpty() ? it.isLeftToSearch() : !it.isReplayed());
    return cases;
  }

  /** Except in a search, wrappers with the grant replace MySQL's first one of each family. */
  private static IntStream withoutGrant(Database database) {
    if (database == Database.MYSQL && SIZE == Size.CI) {
      return IntStream.empty();
    }
    int first = database == Database.MYSQL && SIZE == Size.FULL ? Traits.FAMILIES : 0;
    return IntStream.concat(IntStream.range(first, WRAPPERS), direct(database));
  }

  /** A bare pool, a tenant's router, wrapper and provider, and a pool with a test query. */
  private static IntStream direct(Database database) {
    IntStream families = SIZE == Size.CI ? IntStream.of(0) : IntStream.of(0, 3, 8, 9, 10);
    return database.isPostgresql()
        ? IntStream.empty()
        : families.map(it -> Traits.FIRST_DIRECT + it);
  }

  /** CI has the routers to a replica and to a tenant, and a direct pool for each store. */
  private static IntStream withGrant(Database database) {
    if (database != Database.MYSQL) {
      return IntStream.empty();
    }
    IntStream spied = SIZE == Size.CI ? IntStream.of(2, 3) : IntStream.range(0, Traits.FAMILIES);
    IntStream direct = IntStream.of(Traits.FIRST_DIRECT, Traits.FIRST_DIRECT + Traits.FAMILIES);
    return IntStream.concat(spied, direct).map(it -> Traits.FIRST_GRANTED + it);
  }

  /**
   * Wrappers alternate between the stores, so the two of a family meet both. The first scope of
   * dynamic-datasource and the first router to a replica always do.
   */
  private boolean isLeftToSearch() {
    int turn = index + (database == Database.MARIADB ? 1 : 0);
    return SIZE != Size.SEARCH
        && index != 1
        && index % Traits.FIRST_GRANTED != 2
        && store == (turn % 2 == 0 ? Store.MEMORY : Store.SQL);
  }

  private boolean isReplayed() {
    return path().startsWith(ONLY) || ONLY.startsWith(path());
  }

  public String path() {
    return database + "/" + store + "/" + index;
  }

  public Traits traits() {
    return Traits.draw(index, database, random(path()));
  }

  /** Whether the program also runs through the template. In CI, only one of a case does. */
  boolean comparesAlternatives(int program) {
    return SIZE != Size.CI || program == sample();
  }

  /** The template shares the annotation's interceptor, so a sample of lost locks is enough. */
  boolean losesLockInAlternatives(int program) {
    return SIZE == Size.SEARCH || program == sample();
  }

  private int sample() {
    return index % 3 == 0 ? FIRST_TRANSACTIONAL : 0;
  }

  List<Integer> programs() {
    Stream<IntStream> kinds =
        Stream.of(
            IntStream.range(0, SIZE.programs),
            IntStream.range(FIRST_TRANSACTIONAL, FIRST_TRANSACTIONAL + SIZE.programs / 4)
                .filter(this::comparesAlternatives),
            IntStream.range(FIRST_OF_DATABASE, FIRST_OF_DATABASE + SIZE.programs / 2));
    return replayedOr(3, kinds.flatMapToInt(it -> it).distinct().sorted());
  }

  private static List<Integer> replayedOr(int level, IntStream all) {
    String[] parts = ONLY.split("/", -1);
    return parts.length > level ? List.of(Integer.valueOf(parts[level])) : all.boxed().toList();
  }

  public static SplittableRandom random(String path) {
    return new SplittableRandom((SEED << 32) + path.hashCode());
  }

  static String replay(String path) {
    return "replay with -Dseed=%d -Dgenerated.case=%s".formatted(SEED, path);
  }
}
