package dev.holdfast.spring.test.coupons;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spring.Locked;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** A class's read-only transaction drops the changes of a fenced method. */
@SpringBootTest(
    properties = {"holdfast.spring.strict=true", "spring.data.jdbc.repositories.enabled=false"})
@Import({InheritedReadOnlyTest.ReadOnlyService.class, InheritedReadOnlyTest.WritingService.class})
@ExtendWith(OutputCaptureExtension.class)
class InheritedReadOnlyTest {

  @Transactional(readOnly = true)
  static class ReadOnlyService {
    @Locked(name = "coupon", fenced = true)
    public void inherits(Runnable work) {
      work.run();
    }

    @Locked(name = "coupon", fenced = true)
    @Transactional
    public void writes(Runnable work) {
      work.run();
    }

    @Locked(name = "coupon", fenced = true)
    @jakarta.transaction.Transactional
    public void writesWithJakarta(Runnable work) {
      work.run();
    }

    @Locked(name = "coupon", fenced = true)
    @Transactional(readOnly = true)
    public void confirmsReadOnly() {}

    @Locked(name = "coupon", fenced = true, mode = Locked.Mode.READ)
    public void shared() {}

    @Locked("coupon")
    public void unfenced() {}
  }

  @Transactional
  static class WritingService {
    @Locked(name = "coupon", fenced = true)
    public void inherits(Runnable work) {
      work.run();
    }
  }

  @Autowired ReadOnlyService readOnly;
  @Autowired WritingService writing;
  @Autowired CouponShop.Coupons coupons;
  @Autowired JdbcTemplate jdbc;

  private int storedOfTen(Consumer<Runnable> method) {
    jdbc.update("DELETE FROM coupon");
    jdbc.update(
        "INSERT INTO coupon (id, version, stock, code, updated) VALUES (1, 0, 0, 'a', now())");
    for (int i = 0; i < 10; i++) {
      method.accept(() -> coupons.findById(1L).orElseThrow().stock++);
    }
    return jdbc.queryForObject("SELECT stock FROM coupon", Integer.class);
  }

  @Test
  void onlyTheMethodThatStoresNothing_causesAWarningAtStartup(CapturedOutput output) {
    assertThat(output.getAll().lines().filter(it -> it.contains("inherits readOnly")))
        .singleElement()
        .asString()
        .contains("ReadOnlyService.inherits(Runnable)", "Put @Transactional on the method");
    assertThat(storedOfTen(readOnly::inherits)).isZero();
    assertThat(storedOfTen(readOnly::writes)).isEqualTo(10);
    assertThat(storedOfTen(readOnly::writesWithJakarta)).isEqualTo(10);
    assertThat(storedOfTen(writing::inherits)).isEqualTo(10);
  }
}
