package dev.holdfast.spring.starter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.boot.HoldfastAutoConfiguration;
import dev.holdfast.testing.server.RedisServer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** Tests a scheduled job in an application that allows circular references. */
class SelfInjectingJobTest {

  @EnableScheduling
  static class Job {
    private final String url;
    private final CompletableFuture<Boolean> excludedOthers = new CompletableFuture<>();

    @Autowired @Nullable Job self;

    Job(@Value("${holdfast.url}") String url) {
      this.url = url;
    }

    @Scheduled(fixedDelay = 3_600_000)
    @Locked(name = "job", atLeast = "0")
    public void run() {
      try (LockClient other = LockClient.connect(url)) {
        excludedOthers.complete(!other.lock("job").tryLock());
      }
    }

    CompletableFuture<Boolean> excludedOthers() {
      return excludedOthers;
    }
  }

  @Test
  void jobThatInjectsItself_excludesOtherInstances() {
    try (RedisServer redis = RedisServer.builder().start()) {
      new ApplicationContextRunner()
          .withAllowCircularReferences(true)
          .withConfiguration(AutoConfigurations.of(HoldfastAutoConfiguration.class))
          .withPropertyValues("holdfast.url=" + redis.uri(), "holdfast.fail-fast=true")
          .withBean(Job.class)
          .run(context ->
              assertThat(context.getBean(Job.class).excludedOthers().get(1, TimeUnit.MINUTES))
                  .isTrue());
    }
  }
}
