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

/** An application whose store and lock are known only where it runs, not where it is built. */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
@Import(AheadOfTimeApplication.Guarded.class)
class AheadOfTimeApplication {

  static class Guarded {
    @Locked(name = "${name}", waitFor = "0", fallback = "busy")
    public String run(@Nullable Lease lease) {
      return lease == null ? "no lock" : lease.name();
    }

    String busy(@Nullable Lease lease) {
      return lease == null ? "busy" : "busy with " + lease.name();
    }
  }

  /** Calls a guarded method, with its lock free and taken. */
  public static void main(String[] args) throws Exception {
    try (ConfigurableApplicationContext context =
        SpringApplication.run(AheadOfTimeApplication.class, args)) {
      Guarded guarded = context.getBean(Guarded.class);
      System.out.println("free: " + guarded.run(null));
      LockClient client = context.getBean(LockClient.class);
      try (Lease taken = client.lock("at-run-time").acquire(Duration.ofSeconds(5))) {
        System.out.println("taken: " + guarded.run(taken));
      }
    }
  }
}
