package dev.holdfast.tck.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedCountDownLatch;
import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.Permits;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Odd names work, or are refused alike in every store, and no two share a lock. */
@ExtendWith(ContractExtension.class)
final class UnusualNamesContract {

  private static final List<String> ODD =
      List.of(
          "file:///a/b",
          "/",
          "//",
          ".",
          "..",
          "zookeeper",
          "a\u0000b",
          "a\u001fb",
          "\u0085",
          "\ud83d\udd12",
          "trailing ",
          "UPPER",
          "upper",
          "caf\u00e9",
          "cafe\u0301",
          "%2F",
          "{a}");

  private final ContractFixture fixture;
  private final LockClient client;

  UnusualNamesContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.client = fixture.client();
  }

  @Test
  void oddNames_areHeldSideBySide() {
    for (String name : ODD) {
      assertThat(client.lock(fixture.name() + name).tryLock()).as("%s", name).isTrue();
    }
    for (String name : ODD) {
      client.lock(fixture.name() + name).unlock();
    }
  }

  @Test
  void oddNames_areTakenTogether() {
    DistributedLock all =
        client.multiLock(ODD.stream().map(name -> client.lock(fixture.name() + name)).toList());
    assertThat(all.tryLock()).isTrue();
    LockClient other = fixture.client();
    for (String name : ODD) {
      assertThat(other.lock(fixture.name() + name).tryLock()).as("%s", name).isFalse();
    }
    all.unlock();
  }

  @Test
  @Needs(Capability.UNITS)
  void oddNames_haveReadersAndPermitsOfTheirOwn() throws Exception {
    List<Permits> permits = new ArrayList<>();
    for (String name : ODD) {
      String odd = fixture.name() + name;
      assertThat(client.readWriteLock(odd).readLock().tryLock()).as("%s", name).isTrue();
      assertThat(client.semaphore(odd).trySetPermits(1)).as("%s", name).isTrue();
      permits.add(client.semaphore(odd).tryAcquire().orElseThrow());
    }
    LockClient other = fixture.client();
    for (String name : ODD) {
      String odd = fixture.name() + name;
      assertThat(other.readWriteLock(odd).writeLock().tryLock()).as("%s", name).isFalse();
      assertThat(other.semaphore(odd).availablePermits()).as("%s", name).isZero();
      client.readWriteLock(odd).readLock().unlock();
    }
    permits.forEach(Permits::close);
  }

  @Test
  @Needs(Capability.LATCHES)
  void oddNames_haveLatchesOfTheirOwn() {
    for (int i = 0; i < ODD.size(); i++) {
      assertThat(client.countDownLatch(fixture.name() + ODD.get(i)).trySetCount(i + 1)).isTrue();
    }
    LockClient other = fixture.client();
    for (int i = 0; i < ODD.size(); i++) {
      DistributedCountDownLatch latch = other.countDownLatch(fixture.name() + ODD.get(i));
      assertThat(latch.getCount()).as("%s", ODD.get(i)).isEqualTo(i + 1);
      assertThat(latch.delete()).isTrue();
    }
  }

  /** Every way to name something; each checks the name before it asks the store. */
  private List<Function<String, ?>> ways() {
    List<Function<String, ?>> ways = new ArrayList<>(List.of(client::lock, client::fairLock));
    Set<Capability> capabilities = fixture.store().capabilities();
    if (capabilities.contains(Capability.UNITS)) {
      ways.add(client::readWriteLock);
      ways.add(client::semaphore);
    }
    if (capabilities.contains(Capability.LATCHES)) {
      ways.add(client::countDownLatch);
    }
    return ways;
  }

  @Test
  void emptyMalformedAndTooLong_areRefused() {
    for (Function<String, ?> way : ways()) {
      for (String name : List.of("", "lone \ud800", "n".repeat(100_000), "\u00e9".repeat(513))) {
        assertThatThrownBy(() -> way.apply(name)).isInstanceOf(IllegalArgumentException.class);
      }
      assertThat(way.apply("k".repeat(1_024))).isNotNull();
    }
  }

  @Test
  @SuppressWarnings("NullAway")
  void nullName_isRefused() {
    for (Function<String, ?> way : ways()) {
      assertThatThrownBy(() -> way.apply(null)).isInstanceOf(NullPointerException.class);
    }
  }
}
