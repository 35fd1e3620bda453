package dev.holdfast.spring.starter;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spring.Locked;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/** An application whose store and lock name are known only at run time, not at build time. */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
@Import(AheadOfTimeApplication.LockedService.class)
class AheadOfTimeApplication {

  static class LockedService {
    @Locked(name = "${name}", waitFor = "0", fallback = "busy")
    public String run(@Nullable Lease lease) {
      return lease == null ? "no lock" : lease.name();
    }

    String busy(@Nullable Lease lease) {
      return lease == null ? "busy" : "busy with " + lease.name();
    }
  }

  /** Calls a locked method, first with its lock free and then with it busy. */
  public static void main(String[] args) throws Exception {
    try (ConfigurableApplicationContext context =
        SpringApplication.run(AheadOfTimeApplication.class, args)) {
      LockedService service = context.getBean(LockedService.class);
      System.out.println("free: " + service.run(null));
      LockClient client = context.getBean(LockClient.class);
      try (Lease held = client.lock("at-run-time").acquire(Duration.ofSeconds(5))) {
        System.out.println("held: " + service.run(held));
      }
    }
  }
}
