package dev.holdfast.spring.starter.jpa;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Entities that the application has dropped can be collected while Holdfast is still at work. */
class RetainedEntitiesTest {
  private static final int ROWS = 120;

  @Entity(name = "mail")
  static class Mail {
    @Id int id;
    boolean sent;

    /** Not a column, because the database shares the heap. */
    transient byte[] attachment = new byte[5 << 20];
  }

  private static Shop outbox() {
    Shop shop = new Shop(Shop.inMemoryUrl(), true, Map.of(), List.of(Mail.class));
    shop.execute("INSERT INTO mail (id, sent) SELECT x, false FROM system_range(1, " + ROWS + ")");
    return shop;
  }

  public static final class Jobs {
    private final Shop shop = outbox();

    public static void main(String[] arguments) {
      Jobs jobs = new Jobs();
      try (Shop shop = jobs.shop) {
        jobs.run("transactions", jobs::sendEachInATransaction);
        jobs.run("detach", () -> shop.transaction(jobs::sendAndDetachEach));
      }
    }

    private void run(String name, Runnable job) {
      shop.execute("UPDATE mail SET sent = false");
      try {
        shop.service.withoutTransaction(job);
      } catch (OutOfMemoryError full) {
        System.out.println(full);
      }
      System.out.println(name + " sent " + shop.queryInt("SELECT count(*) FROM mail WHERE sent"));
    }

    private void sendEachInATransaction() {
      IntStream.rangeClosed(1, ROWS)
          .forEach(id -> shop.transaction(() -> shop.entities.find(Mail.class, id).sent = true));
    }

    private void sendAndDetachEach() {
      for (int id = 1; id <= ROWS; id++) {
        Mail mail = shop.entities.find(Mail.class, id);
        mail.sent = true;
        shop.entities.flush();
        shop.entities.detach(mail);
      }
    }
  }

  @Test
  @Tag("slow")
  void lockedJob_overMoreEntitiesThanFitTheHeap_marksEveryRow() {
    try (LineProcess jobs = ChildJvm.of(Jobs.class).options("-Xmx192m").start()) {
      jobs.await("detach sent", Duration.ofSeconds(100));
      assertThat(jobs.lines()).contains("transactions sent " + ROWS, "detach sent " + ROWS);
    }
  }
}
