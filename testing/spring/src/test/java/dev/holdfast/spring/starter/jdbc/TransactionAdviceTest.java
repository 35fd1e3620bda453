package dev.holdfast.spring.starter.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.DistributedLock;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.starter.jdbc.AdvisedApplication.Point;
import dev.holdfast.spring.starter.jdbc.AdvisedApplication.Trait;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.DatabaseProgram;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.jdbc.core.JdbcTemplate;

/** Provokes each message about transactions, follows each piece of its advice, and counts rows. */
@Tag("slow")
class TransactionAdviceTest {
  /** Where the mistake loses one of two interleaved updates. */
  private enum Loss {
    ALWAYS,
    /** It would, but its commit is refused. */
    REFUSED,
    /** It would, but the lock lasts until the commit. There is no message. */
    PREVENTED,
    NOT_SHOWN
  }

  /** The message's words, and the traits that they add to the program or, after a minus, remove. */
  private record Remedy(String words, String edit) {}

  /** Each of the comma-separated {@code forms} makes the mistake if it has the {@code traits}. */
  private record Mistake(String forms, String traits, Loss loss, List<Remedy> remedies) {
    Mistake(String forms, String traits, Loss loss, Remedy... remedies) {
      this(forms, traits, loss, List.of(remedies));
    }
  }

  private static final String CALLS = "LOCKED, TEMPLATE, TEMPLATE NO_TRANSACTION";
  private static final Remedy OUTSIDE =
      new Remedy("Acquire the lock outside the transaction", "OUTSIDE");
  private static final Remedy TEMPLATE_OUTSIDE = new Remedy("or outside it", "TEMPLATE OUTSIDE");
  private static final Remedy FIRST = new Remedy("before its first statement", "LOCKS_FIRST");
  private static final Remedy GET_LOCK_FIRST =
      new Remedy("Lock before the transaction's first statement", "GET_LOCK LOCKS_FIRST");
  private static final Remedy GET_LOCK =
      new Remedy("HoldfastTemplate.getLock", "GET_LOCK READ_COMMITTED");
  private static final Remedy KEEP =
      new Remedy(
          "release = AFTER_TRANSACTION and run the caller at READ_COMMITTED",
          "KEEP READ_COMMITTED");
  private static final Remedy SEPARATE = new Remedy("REQUIRES_NEW", "REQUIRES_NEW");
  private static final Remedy IN_CALLBACK =
      new Remedy("In a commit callback, use the propagation REQUIRES_NEW", "REQUIRES_NEW");
  private static final Remedy SEPARATE_INSTEAD =
      new Remedy("remove any release = AFTER_TRANSACTION", "REQUIRES_NEW -KEEP");
  private static final Remedy ISOLATION =
      new Remedy("give the caller @Transactional(isolation = READ_COMMITTED)", "READ_COMMITTED");

  private static final List<Mistake> IN_CODE =
      List.of(
          new Mistake(CALLS, "REPEATABLE_READ", Loss.REFUSED, FIRST, TEMPLATE_OUTSIDE, ISOLATION),
          new Mistake(CALLS, "READ_COMMITTED", Loss.PREVENTED),
          new Mistake("FUTURE", "READ_COMMITTED", Loss.REFUSED, OUTSIDE),
          new Mistake("UNLOCK, CLOSE", "", Loss.REFUSED, GET_LOCK, GET_LOCK_FIRST),
          new Mistake(
              CALLS + ", FOR_TRANSACTION, GET_LOCK",
              "KEEP REPEATABLE_READ",
              Loss.REFUSED,
              FIRST,
              TEMPLATE_OUTSIDE,
              ISOLATION),
          new Mistake(
              "FOR_TRANSACTION",
              "KEEP NO_CALLER",
              Loss.NOT_SHOWN,
              new Remedy(
                  "method at READ_COMMITTED, through its proxy", "-NO_CALLER READ_COMMITTED")),
          new Mistake(
              CALLS,
              "FENCED",
              Loss.NOT_SHOWN,
              KEEP,
              SEPARATE,
              new Remedy("acquire the lock around that transaction", "OUTSIDE")),
          new Mistake(
              CALLS,
              "FENCED KEEP REPEATABLE_READ",
              Loss.NOT_SHOWN,
              ISOLATION,
              new Remedy("before the transaction's first statement", "LOCKS_FIRST")),
          new Mistake(
              CALLS,
              "FENCED KEEP READ_ONLY",
              Loss.NOT_SHOWN,
              new Remedy("Acquire the lock before that statement", "LOCKS_FIRST")),
          new Mistake(
              "LOCKED, TEMPLATE",
              "FENCED KEEP REQUIRES_NEW",
              Loss.NOT_SHOWN,
              new Remedy(
                  "Put @Locked on the method that begins the transaction",
                  "-TEMPLATE -KEEP -REQUIRES_NEW LOCKED OUTSIDE")),
          new Mistake(
              "LOCKED, LOCKED FENCED",
              "JPA NO_CALLER NO_TRANSACTION",
              Loss.ALWAYS,
              new Remedy("Add @Transactional to a @Locked method", "-NO_TRANSACTION")),
          new Mistake(
              "TEMPLATE, TEMPLATE FENCED",
              "JPA NO_CALLER NO_TRANSACTION",
              Loss.ALWAYS,
              new Remedy("inTransaction to a HoldfastTemplate call", "-NO_TRANSACTION")),
          new Mistake("LOCKED, TEMPLATE", "JPA AFTER_COMMIT", Loss.ALWAYS, IN_CALLBACK),
          new Mistake("LOCKED, TEMPLATE", "JPA AFTER_COMPLETION", Loss.ALWAYS, IN_CALLBACK),
          new Mistake("LOCKED, TEMPLATE", "-JPA AFTER_COMMIT", Loss.PREVENTED),
          new Mistake("LOCKED, TEMPLATE", "-JPA AFTER_COMPLETION", Loss.PREVENTED),
          new Mistake(CALLS, "FENCED AFTER_COMMIT", Loss.NOT_SHOWN, SEPARATE),
          new Mistake(CALLS, "FENCED KEEP AFTER_COMMIT", Loss.NOT_SHOWN, SEPARATE_INSTEAD),
          new Mistake(CALLS, "JPA FENCED AFTER_COMPLETION", Loss.NOT_SHOWN, SEPARATE));

  private static final List<Mistake> WITH_MYBATIS =
      List.of(
          new Mistake("UNLOCK, CLOSE", "MYBATIS", Loss.REFUSED, GET_LOCK, GET_LOCK_FIRST),
          new Mistake(CALLS, "MYBATIS READ_COMMITTED", Loss.PREVENTED));

  private static final List<Mistake> IN_SETUP =
      List.of(
          new Mistake(
              CALLS, "-JPA MANAGER_SUBCLASS KEEP READ_COMMITTED AFTER_COMMIT", Loss.PREVENTED),
          new Mistake("LOCKED", "-JPA MANAGER_SUBCLASS KEEP AFTER_COMPLETION", Loss.PREVENTED),
          new Mistake(
              "FUTURE",
              "KEEP_BY_DEFAULT READ_COMMITTED",
              Loss.REFUSED,
              new Remedy(
                  "outside any such transaction, and declare release = AFTER_METHOD",
                  "OUTSIDE AFTER_METHOD")),
          new Mistake(
              CALLS,
              "FENCED KEEP TWO_MANAGERS",
              Loss.NOT_SHOWN,
              new Remedy("Acquire the lock around the caller's transactions", "OUTSIDE")),
          new Mistake(
              "LOCKED",
              "FENCED KEEP READ_COMMITTED POOL_IS_NO_BEAN",
              Loss.NOT_SHOWN,
              new Remedy("Declare the data source as a bean", "-POOL_IS_NO_BEAN")),
          new Mistake(
              "LOCKED",
              "NO_CALLER TRANSACTION_ADVICE_FIRST",
              Loss.NOT_SHOWN,
              new Remedy("Give the lock advice a lower order", "LOWER_LOCK_ORDER")));

  @RegisterExtension final LogCapture log = LogCapture.warningsInEachTest("dev.holdfast.spring");
  private final List<String> failures = new CopyOnWriteArrayList<>();
  private final Map<Set<Trait>, AdvisedApplication> applications = new HashMap<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HikariDataSource pool = new HikariDataSource();
  private final JdbcTemplate jdbc = new JdbcTemplate(pool);
  private final String store = "memory://" + UUID.randomUUID();

  @AfterEach
  void close() {
    threads.shutdownNow();
    applications.values().forEach(AdvisedApplication::close);
    pool.close();
  }

  @ParameterizedTest
  @CsvSource({"MYSQL, JPA", "MYSQL, JDBC", "POSTGRESQL, JPA", "POSTGRESQL, JDBC"})
  @CiCases({"MYSQL, JPA", "POSTGRESQL, JDBC"})
  void adviceOnCode_works(DatabaseProgram server, String access) {
    check(IN_CODE, server, access);
  }

  @ParameterizedTest
  @CsvSource({"MYSQL", "POSTGRESQL"})
  @CiCases("MYSQL")
  void adviceWithMyBatis_works(DatabaseProgram server) throws Exception {
    check(WITH_MYBATIS, server, "JDBC");
  }

  @Tag("full")
  @ParameterizedTest
  @CsvSource({"MYSQL, JPA", "MYSQL, JDBC", "POSTGRESQL, JPA", "POSTGRESQL, JDBC"})
  void adviceOnSetups_works(DatabaseProgram server, String access) {
    check(IN_SETUP, server, access);
  }

  private void check(List<Mistake> table, DatabaseProgram server, String access) {
    UserSchema database = UserSchema.create(server);
    pool.setJdbcUrl(database.url());
    pool.setUsername(database.name());
    pool.setPassword(UserSchema.PASSWORD);
    jdbc.execute("CREATE TABLE counter (id INT PRIMARY KEY, amount INT)");
    jdbc.execute("CREATE TABLE receipt (amount INT)");
    jdbc.execute("INSERT INTO counter VALUES (1, 0)");
    boolean jpa = access.equals("JPA");
    List<Executable> checks = new ArrayList<>();
    for (Mistake mistake : table) {
      for (String form : mistake.forms.split(", ", -1)) {
        String program = (jpa ? "JPA " : "") + form + " " + mistake.traits;
        if (traits(program).contains(Trait.JPA) == jpa) {
          checks.add(() -> provoke(program, mistake));
          mistake.remedies.forEach(
              it -> checks.add(() -> assertWorks(program + " STRICT " + it.edit)));
        }
      }
    }
    assertAll(checks);
  }

  private void provoke(String program, Mistake mistake) throws Exception {
    if (mistake.loss == Loss.PREVENTED) {
      assertWorks(program + " STRICT");
      return;
    }
    interleave(traits(program));
    assertThat(String.join("\n", messages()))
        .as("%s, which counts %d", program, amount())
        .contains(mistake.remedies.stream().map(Remedy::words).toList());
    if (mistake.loss == Loss.REFUSED) {
      assertThat(amount()).as(program).isEqualTo(2 - failures.size());
    } else if (mistake.loss == Loss.ALWAYS) {
      // A change to an entity in a completion callback fails its call, instead of being dropped.
      assertThat(failures).as(program).allMatch(it -> it.contains("The change was discarded"));
      assertThat(amount()).as(program).isLessThan(2);
    }
  }

  private void assertWorks(String program) throws Exception {
    Set<Trait> traits = traits(program);
    interleave(traits);
    for (Future<?> call : Stream.generate(() -> start(traits, point -> {})).limit(3).toList()) {
      call.get();
    }
    List<Integer> expected = traits.contains(Trait.READ_ONLY) ? List.of() : List.of(1, 2, 3, 4, 5);
    assertThat(messages()).as("%s, which counts %d", program, amount()).isEmpty();
    assertThat(amount()).as(program).isEqualTo(expected.size());
    assertThat(jdbc.queryForList("SELECT amount FROM receipt ORDER BY amount", Integer.class))
        .as(program)
        .isEqualTo(expected);
    assertThat(application(traits).lock().isLocked()).as(program).isFalse();
  }

  /**
   * Runs two calls in the worst order that the lock allows. The slow one's caller reads, the fast
   * one works, the slow one reads under the lock, and only then the fast one commits.
   */
  private void interleave(Set<Trait> traits) throws Exception {
    jdbc.update("UPDATE counter SET amount = 0");
    jdbc.update("DELETE FROM receipt");
    log.clear();
    failures.clear();
    Reporter.forgetAll();
    DistributedLock lock = application(traits).lock();
    var callerHasRead = new CompletableFuture<Void>();
    var fastHasWorked = new CompletableFuture<Void>();
    var slowHasRead = new CompletableFuture<Void>();
    var slow =
        start(
                traits,
                point -> {
                  if (point == Point.CALLER_HAS_READ) {
                    giveWay(lock, callerHasRead, fastHasWorked);
                  } else {
                    slowHasRead.complete(null);
                  }
                })
            .thenRun(() -> List.of(callerHasRead, slowHasRead).forEach(it -> it.complete(null)));
    callerHasRead.get();
    start(
            traits,
            point -> {
              if (point == Point.BEFORE_COMMIT) {
                giveWay(lock, fastHasWorked, slowHasRead);
              }
            })
        .get();
    fastHasWorked.complete(null);
    slow.get();
  }

  private static void giveWay(
      DistributedLock lock, CompletableFuture<Void> reached, CompletableFuture<Void> other) {
    boolean otherCanProceed = !lock.isLocked();
    reached.complete(null);
    if (otherCanProceed) {
      other.orTimeout(1, TimeUnit.MINUTES).join();
    }
  }

  private CompletableFuture<Void> start(Set<Trait> traits, Consumer<Point> observer) {
    AdvisedApplication application = application(traits);
    return CompletableFuture.runAsync(() -> application.call(traits, observer), threads)
        .exceptionally(failure -> {
          failures.add(NestedExceptionUtils.getMostSpecificCause(failure).toString());
          return null;
        });
  }

  private AdvisedApplication application(Set<Trait> traits) {
    Set<Trait> setup = EnumSet.range(Trait.JPA, Trait.LOWER_LOCK_ORDER);
    setup.retainAll(traits);
    return applications.computeIfAbsent(setup, it -> new AdvisedApplication(pool, store, it));
  }

  private static Set<Trait> traits(String program) {
    Set<Trait> traits = EnumSet.noneOf(Trait.class);
    for (String word : program.trim().split(" +", -1)) {
      if (word.startsWith("-")) {
        traits.remove(Trait.valueOf(word.substring(1)));
      } else {
        traits.add(Trait.valueOf(word));
      }
    }
    return traits;
  }

  private List<String> messages() {
    return Stream.concat(log.lines().stream(), failures.stream()).distinct().toList();
  }

  private int amount() {
    return jdbc.queryForObject("SELECT amount FROM counter", Integer.class);
  }
}
