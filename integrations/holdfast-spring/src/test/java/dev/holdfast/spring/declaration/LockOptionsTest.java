package dev.holdfast.spring.declaration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spring.Locked;
import dev.holdfast.spring.TestApplication;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class LockOptionsTest {

  static class Service {
    @Locked("a")
    public void run() {}
  }

  @Test
  void annotationAndTemplate_haveTheSameDefaults() throws Exception {
    try (var context = TestApplication.start("memory://" + UUID.randomUUID(), Service.class)) {
      var method =
          context.getBean(LockedMethods.class).find(Service.class.getMethod("run"), Service.class);

      assertThat(method.orElseThrow().options()).isEqualTo(new LockOptions.Builder().build());
    }
  }
}
