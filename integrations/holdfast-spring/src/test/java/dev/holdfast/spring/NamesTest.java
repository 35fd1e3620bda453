package dev.holdfast.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.ReentrantWaitException;
import dev.holdfast.RevokeMode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import reactor.core.publisher.Mono;

/** Tests how {@code @Locked(names = ...)} expands its templates and nests with other calls. */
class NamesTest {

  static class Shop {
    @Locked(names = "product:#{#ids}:stock", waitFor = "0")
    public <T> T products(Object ids, Callable<T> work) throws Exception {
      return work.call();
    }

    @Locked(name = "product:#{#id}:stock", waitFor = "0")
    public <T> T product(int id, Callable<T> work) throws Exception {
      return work.call();
    }

    @Locked(names = "product:#{#ids}:stock", mode = Locked.Mode.READ, waitFor = "0")
    public <T> T reading(Object ids, Callable<T> work) throws Exception {
      return work.call();
    }

    @Locked(names = {"${region}:user:#{#user}", "#{#ids.![#this * 2]}"})
    public Lease mixed(String user, List<Integer> ids, Lease lease) {
      return lease;
    }

    @Locked(names = "#{#first}:#{#second}")
    public void pairs(List<Integer> first, List<Integer> second) {}

    @Locked(names = "#{'product:' + #ids}")
    public void concatenated(List<Integer> ids) {}

    @Locked(names = "job:#{#ids}", atLeast = "1h")
    public void job(List<Integer> ids) {}

    @Locked(names = "product:#{#ids}:stock")
    public Mono<Boolean> reactive(List<Integer> ids, Callable<Boolean> work) {
      return Mono.fromCallable(work);
    }
  }

  /** Like Kotlin's ranges, this has a stable text, and is not a {@code Collection}. */
  record Range(int first, int last) implements Iterable<Integer> {
    @Override
    public Iterator<Integer> iterator() {
      return IntStream.rangeClosed(first, last).iterator();
    }
  }

  private final AnnotationConfigApplicationContext context =
      TestApplication.start("memory://" + UUID.randomUUID(), Shop.class);
  private final Shop shop = context.getBean(Shop.class);
  private final LockClient locks = context.getBean(LockClient.class);

  @AfterEach
  void close() {
    context.close();
  }

  private static Lease lease() {
    return Locks.currentLease().orElseThrow();
  }

  private static String name(int id) {
    return "product:" + id + ":stock";
  }

  /** The products that the store shows as locked. */
  private List<Integer> locked() {
    return IntStream.range(0, 10).filter(id -> locks.lock(name(id)).isLocked()).boxed().toList();
  }

  @Test
  void collectionsAndArrays_lockEachElementOnce() throws Exception {
    for (Object ids :
        List.of(List.of(3, 1, 3), Set.of(1, 3), new long[] {3, 1}, new String[] {"1", "3"})) {
      assertThat(shop.products(ids, this::locked)).containsExactly(1, 3);
      assertThat(locked()).isEmpty();
    }
    assertThat(shop.products(2, this::locked)).containsExactly(2);
    assertThat(shop.products(Path.of("2"), this::locked)).containsExactly(2);
    assertThat(shop.reactive(List.of(4, 5), () -> locked().equals(List.of(4, 5))).block()).isTrue();
  }

  @Test
  void severalTemplates_formOneLease() {
    assertThat(shop.mixed("ann", List.of(2, 1), null).members())
        .extracting(Lease::name)
        .containsExactly("2", "4", "eu:user:ann");
    assertThat(shop.mixed("ann", List.of(), null).name()).isEqualTo("eu:user:ann");
  }

  @Test
  void thousandNames_areHeldTogether_andABusyOneGivesAShortMessage() throws Exception {
    int[] ids = IntStream.range(0, 1_000).toArray();
    Callable<Integer> count = () -> lease().members().size();
    assertThat(shop.products(ids, () -> shop.reading(ids, count))).isEqualTo(1_000);
    assertThat(shop.product(500, () -> shop.products(ids, count))).isEqualTo(1_000);
    try (Lease _ = locks.lock(name(999)).acquire()) {
      assertThatThrownBy(() -> shop.products(ids, count))
          .isInstanceOf(LockNotAcquiredException.class)
          .hasMessageStartingWith("Lock '" + name(999) + "' ")
          .hasMessageContaining("it is one of 1000 locks requested together");
    }
    assertThat(locks.status().held()).isEmpty();
  }

  @Test
  void template_takesAThousandNames() throws Exception {
    HoldfastTemplate template = context.getBean(HoldfastTemplate.class);
    List<String> names = IntStream.range(0, 1_000).mapToObj(NamesTest::name).toList();
    assertThat(template.lock(names).fair().call(() -> lease().members())).hasSize(1_000);

    HoldfastLock all =
        template.getMultiLock(names.stream().map(template::getLock).toArray(HoldfastLock[]::new));
    assertThat(all.tryLock()).isTrue();
    assertThat(locks.status().held()).hasSize(1_000);
    all.unlock();
    assertThat(locks.status().held()).isEmpty();
    assertThat(all.toString()).endsWith(" and 997 others]");
  }

  @Test
  void valueThatCannotNameLocks_isRejectedBeforeTheMethodRuns() {
    Map<Object, String> problems =
        Map.of(
            List.of(),
            "nothing to lock",
            Arrays.asList(1, null),
            "has an element that is null",
            List.of(List.of(1, 2)),
            "is a collection",
            Map.of(1, 2),
            "is a collection",
            new Range(1, 3),
            "convert it to a List",
            List.of(new Range(1, 3)),
            "convert it to a List",
            List.of(new Object()),
            "use an ID",
            IntStream.range(0, 1025).toArray(),
            "1 to 1024 members");
    problems.forEach((ids, message) ->
        assertThatThrownBy(() -> shop.products(ids, () -> "ran"))
            .isInstanceOf(IllegalArgumentException.class)
            .hasMessageContaining(message));
    assertThatThrownBy(() -> shop.pairs(List.of(1), List.of(2)))
        .hasMessageContaining("second collection");
    assertThatThrownBy(() -> shop.concatenated(List.of(1, 2)))
        .hasMessageContaining("uses #ids, which is a collection");
  }

  @Test
  void busyMember_isNamed_andTheOthersAreReleased() throws Exception {
    try (Lease busy = locks.lock(name(2)).acquire()) {
      assertThatThrownBy(() -> shop.products(List.of(1, 2, 3), () -> "ran"))
          .isInstanceOfSatisfying(
              LockNotAcquiredException.class,
              failure -> assertThat(failure.lockName()).isEqualTo(busy.name()));
      assertThat(locked()).containsExactly(2);
    }
  }

  @Test
  void nestedCalls_reenterHeldNames_andAcquireOnlyTheRest() throws Exception {
    shop.products(
        List.of(1, 2),
        () -> {
          long token = lease().fencingToken(name(2));
          assertThat(shop.product(2, () -> lease().fencingToken())).isEqualTo(token);
          assertThat(shop.reading(List.of(2, 1), () -> lease().fencingToken(name(2))))
              .isEqualTo(token);
          shop.products(
              List.of(2, 3, 4),
              () -> {
                assertThat(lease().members())
                    .extracting(Lease::name)
                    .containsExactly(name(2), name(3), name(4));
                assertThat(lease().fencingToken(name(2))).isEqualTo(token);
                return assertThat(locked()).containsExactly(1, 2, 3, 4);
              });
          return assertThat(locked()).containsExactly(1, 2);
        });
    assertThat(locked()).isEmpty();
  }

  @Test
  void writingInsideAReader_isRefused() {
    assertThatThrownBy(() -> shop.reading(List.of(1, 2), () -> shop.products(List.of(2, 3), null)))
        .isInstanceOf(ReentrantWaitException.class);
    assertThat(locked()).isEmpty();
  }

  @Test
  void lossOfOneMember_isReported() {
    Callable<Object> revoke =
        () -> locks.revoke(name(2), lease().fencingToken(name(2)), RevokeMode.FORCE, Duration.ZERO);
    assertThatThrownBy(() -> shop.products(List.of(1, 2), revoke))
        .isInstanceOf(LockLostException.class)
        .hasMessageContaining(name(2));
    assertThat(locked()).isEmpty();
  }

  @Test
  void minimumHold_appliesToEveryMember() {
    shop.job(List.of(1, 2));
    assertThat(List.of("job:1", "job:2")).allMatch(name -> locks.lock(name).isLocked());
  }
}
