package dev.holdfast.spring.starter.libraries;

import java.util.Map;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.util.backoff.FixedBackOff;

// Quoted in docs/recipes.md.
@Configuration
class SalesRetries {
  @Bean
  ConcurrentKafkaListenerContainerFactory<String, String> salesContainers(
      ConsumerFactory<? super String, ? super String> consumers) {
    var retries = new DefaultErrorHandler(new FixedBackOff(1_000, FixedBackOff.UNLIMITED_ATTEMPTS));
    retries.setClassifications(Map.of(), true); // repeats after every kind of exception
    var factory = new ConcurrentKafkaListenerContainerFactory<String, String>();
    factory.setConsumerFactory(consumers);
    factory.setCommonErrorHandler(retries);
    return factory;
  }
}
