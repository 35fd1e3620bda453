package dev.holdfast.spring.starter.libraries;

import dev.holdfast.LockClient;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.kafka.config.AbstractKafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.KafkaTemplate;

/** Runs the Kafka recipe's classes, and records how each call of the book ends. */
@Import({SalesListener.class, SalesBook.class, SalesRetries.class})
class KafkaShop implements InitializingBean {

  final List<RuntimeException> failures = new CopyOnWriteArrayList<>();

  /** The size of each batch whose call has returned. */
  final List<Integer> batches = new CopyOnWriteArrayList<>();

  @Autowired KafkaTemplate<String, String> kafka;
  @Autowired KafkaListenerEndpointRegistry listeners;
  @Autowired SalesListener listener;
  @Autowired SalesBook book;
  @Autowired LockClient locks;

  @Bean
  static BeanPostProcessor listenersWaitForTheTest() {
    return new BeanPostProcessor() {
      @Override
      public Object postProcessBeforeInitialization(Object bean, String name) {
        if (bean instanceof AbstractKafkaListenerContainerFactory<?, ?, ?> factory) {
          factory.setAutoStartup(false);
        }
        return bean;
      }
    };
  }

  @Override
  public void afterPropertiesSet() {
    listener.book =
        new SalesBook() {
          @Override
          public void apply(List<ConsumerRecord<String, String>> sales) {
            try {
              book.apply(sales);
              batches.add(sales.size());
            } catch (RuntimeException failure) {
              failures.add(failure);
              throw failure;
            }
          }
        };
  }

  /** Sends sales of one item each, for the products from 0 to {@code products - 1} in turn. */
  void sell(String topic, int partition, int sales, int products) {
    for (int i = 0; i < sales; i++) {
      var _ = kafka.send(topic, partition, String.valueOf(i % products), "1");
    }
    kafka.flush();
  }

  void consume() {
    listeners.getListenerContainers().forEach(it -> it.start());
  }

  void stopConsuming() {
    listeners.getListenerContainers().forEach(it -> it.stop());
  }
}
