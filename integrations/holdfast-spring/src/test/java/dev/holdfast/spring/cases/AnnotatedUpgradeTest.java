package dev.holdfast.spring.cases;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.ReentrantWaitException;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.TestApplication;
import java.util.List;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

/**
 * Calling a write-locked method from a read-locked one fails immediately, even if two readers do so
 * concurrently.
 */
class AnnotatedUpgradeTest {

  static class Reader {
    private final CyclicBarrier bothRead = new CyclicBarrier(2);
    private final Writer writer;

    Reader(Writer writer) {
      this.writer = writer;
    }

    @Locked(name = "rates", mode = Locked.Mode.READ)
    public void read() throws Exception {
      bothRead.await();
      writer.write();
    }
  }

  static class Writer {
    @Locked(name = "rates", mode = Locked.Mode.WRITE, waitFor = "1h")
    public void write() {}
  }

  @Test
  void twoReadersUpgradingToTheWriteLock_bothFail() {
    ExecutorService threads = Executors.newFixedThreadPool(2);
    try (var context =
        TestApplication.start("memory://AnnotatedUpgradeTest", Reader.class, Writer.class)) {
      Reader reader = context.getBean(Reader.class);
      List<Future<?>> readers =
          List.of(threads.submit(() -> call(reader)), threads.submit(() -> call(reader)));
      for (Future<?> future : readers) {
        assertThatThrownBy(future::get).hasRootCauseInstanceOf(ReentrantWaitException.class);
      }
    } finally {
      threads.shutdownNow();
    }
  }

  private static Object call(Reader reader) throws Exception {
    reader.read();
    return reader;
  }
}
