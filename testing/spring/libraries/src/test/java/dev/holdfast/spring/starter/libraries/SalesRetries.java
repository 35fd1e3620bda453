package dev.holdfast.spring.starter.libraries;

import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.util.backoff.FixedBackOff;

// Quoted in docs/recipes.md.
@Configuration
class SalesRetries {
  @Bean
  DefaultErrorHandler retryEverySecond() {
    return new DefaultErrorHandler(new FixedBackOff(1_000, FixedBackOff.UNLIMITED_ATTEMPTS));
  }
}
