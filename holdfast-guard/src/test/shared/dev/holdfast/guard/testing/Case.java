package dev.holdfast.guard.testing;

import dev.holdfast.testing.Depth;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * A generated wrapper with its programs. All of it depends only on the seed and the path, so that
 * it can run alone, or in another JVM.
 *
 * @param database the kind of all its servers
 * @param store where the locks are
 * @param index selects the wrapper
 */
public record Case(Database database, Store store, int index) {

  static final long SEED = Depth.seed();
  public static final String ONLY = System.getProperty("generated.case", "");
  static final int WRAPPERS =
      Traits.FAMILIES * Integer.getInteger("generated.scale", Depth.isFull() ? 2 : 1);

  /** The calls of programs from this number on declare a transaction. */
  static final int FIRST_TRANSACTIONAL = 50;

  /** Programs from this number on run through {@code FencedDatabase}, and not the annotation. */
  public static final int FIRST_OF_DATABASE = 100;

  private static final int PROGRAMS = Depth.isFull() ? 20 : 6;

  public static Case of(String path) {
    String[] parts = path.split("/", -1);
    return new Case(
        Database.valueOf(parts[0]), Store.valueOf(parts[1]), Integer.parseInt(parts[2]));
  }

  /** The cases of this run. */
  public static List<Case> on(Database database) {
    List<Case> cases = new ArrayList<>();
    for (Store store : List.of(Store.MEMORY, Store.SQL)) {
      for (int index :
          replayedOr(2, IntStream.concat(IntStream.range(0, WRAPPERS), direct(database)))) {
        cases.add(new Case(database, store, index));
      }
    }
    cases.removeIf(it -> ONLY.isEmpty() ? it.isLeftToFullDepth() : !it.isReplayed());
    return cases;
  }

  /** A bare pool, a tenant's router, wrapper and provider, and a pool with a test query. */
  private static IntStream direct(Database database) {
    IntStream families = Depth.isFull() ? IntStream.of(0, 3, 8, 9, 10) : IntStream.of(0);
    return database.isPostgresql()
        ? IntStream.empty()
        : families.map(it -> Traits.FIRST_DIRECT + it);
  }

  /** To save time, only the scope of dynamic-datasource and the replica meet both stores. */
  private boolean isLeftToFullDepth() {
    int turn = index + (database == Database.MARIADB ? 1 : 0);
    return !Depth.isFull()
        && index != 1
        && index != 2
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

  /** To save time, only one program of a case also runs through the template below full depth. */
  boolean comparesAlternatives(int program) {
    return Depth.isFull() || program == sample();
  }

  private int sample() {
    return index % 3 == 0 ? FIRST_TRANSACTIONAL : 0;
  }

  List<Integer> programs() {
    IntStream transactional =
        IntStream.range(FIRST_TRANSACTIONAL, FIRST_TRANSACTIONAL + PROGRAMS / 4)
            .filter(this::comparesAlternatives);
    return replayedOr(
        3,
        IntStream.concat(
            IntStream.concat(IntStream.range(0, PROGRAMS), transactional),
            IntStream.range(FIRST_OF_DATABASE, FIRST_OF_DATABASE + PROGRAMS / 2)));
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
