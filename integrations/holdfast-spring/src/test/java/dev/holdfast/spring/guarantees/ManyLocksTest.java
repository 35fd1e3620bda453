package dev.holdfast.spring.guarantees;

import static java.util.concurrent.TimeUnit.HOURS;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.holdfast.spring.HoldfastLock;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Ten times the fenced locks allocate at most 15 times as much on their thread. */
class ManyLocksTest extends FencedLockFixture {

  @Override
  Setup setup() {
    return Setup.JPA;
  }

  private Runnable program(String shape, List<HoldfastLock> locks) {
    Runnable lockAll = () -> locks.forEach(it -> it.lock(1, HOURS));
    Runnable inOrder = steps(lockAll, () -> locks.forEach(HoldfastLock::unlock));
    return switch (shape) {
      case "in order" -> inOrder;
      case "in reverse" -> steps(lockAll, () -> locks.reversed().forEach(HoldfastLock::unlock));
      case "in an open view" -> () -> inView(inOrder);
      case "in a transaction" -> transaction(inOrder, this::deposit);
      case "around a transaction" ->
          steps(lockAll, transaction(this::deposit), () -> locks.forEach(HoldfastLock::unlock));
      case "one by one" ->
          transaction(() -> locks.forEach(it -> under(it, this::depositWithSql).run()));
      default -> under(holdfast.getMultiLock(locks.toArray(HoldfastLock[]::new)), this::read);
    };
  }

  private long allocation(String shape, int count) {
    Runnable program =
        program(shape, IntStream.range(0, count).mapToObj(it -> fenced("many" + it)).toList());
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    program.run();
    return threads.getCurrentThreadAllocatedBytes() - before;
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "in order",
        "in reverse",
        "in an open view",
        "in a transaction",
        "around a transaction",
        "one by one",
        "multi"
      })
  void allocation_isLinear(String shape) {
    allocation(shape, 1_000); // Loads the classes, and stores the guard rows.

    assertThat(allocation(shape, 1_000)).isLessThan(15 * allocation(shape, 100));
  }
}
