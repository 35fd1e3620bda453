package com.example.bank;

import dev.holdfast.LockClient;
import dev.holdfast.guard.jdbc.FencedDatabase;
import io.quarkus.runtime.Startup;
import jakarta.enterprise.inject.Disposes;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Singleton;
import java.time.Duration;
import javax.sql.DataSource;
import org.eclipse.microprofile.config.inject.ConfigProperty;

@Singleton
class HoldfastBeans {

  @Produces
  @Singleton
  @Startup
  LockClient lockClient(@ConfigProperty(name = "bank.locks.url") String url) {
    // The client's own hook would reject acquisitions while Quarkus is still draining requests.
    return LockClient.builder(url).shutdownHook(false).connect();
  }

  /** Runs after the requests have drained. */
  void shutDown(@Disposes LockClient locks) {
    locks.shutdown(Duration.ofSeconds(5));
  }

  @Produces
  @Singleton
  FencedDatabase fencedDatabase(DataSource dataSource) {
    return FencedDatabase.of(dataSource);
  }
}
