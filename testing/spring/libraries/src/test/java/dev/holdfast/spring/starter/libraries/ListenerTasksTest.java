package dev.holdfast.spring.starter.libraries;

import static dev.holdfast.spring.starter.libraries.Deployment.eventually;
import static dev.holdfast.testing.server.DatabaseProgram.POSTGRESQL;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.HoldfastTemplate;
import jakarta.jms.ConnectionFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.aopalliance.intercept.MethodInterceptor;
import org.apache.activemq.artemis.core.config.impl.ConfigurationImpl;
import org.apache.activemq.artemis.core.server.embedded.EmbeddedActiveMQ;
import org.apache.activemq.artemis.jms.client.ActiveMQConnectionFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jms.annotation.EnableJms;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.jms.config.DefaultJmsListenerContainerFactory;
import org.springframework.jms.core.JmsTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ContainerCustomizer;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.DelegatingMessageListener;
import org.springframework.kafka.listener.adapter.RecordMessagingMessageListenerAdapter;
import org.springframework.kafka.test.EmbeddedKafkaKraftBroker;

/** A listener never unlocks its fenced lock. Its thread then gets later deliveries. */
@Tag("slow")
@ExtendWith(SuiteServers.Resolver.class)
class ListenerTasksTest {

  /** Each delivery runs the next step. */
  static final class Steps {
    final Queue<Callable<?>> next = new ConcurrentLinkedQueue<>();
    final Set<Thread> threads = ConcurrentHashMap.newKeySet();
    final List<Exception> failures = new CopyOnWriteArrayList<>();
    final AtomicInteger ended = new AtomicInteger();
    @Autowired HoldfastTemplate holdfast;
    @Autowired JdbcTemplate jdbc;

    void run() throws Exception {
      threads.add(Thread.currentThread());
      try {
        next.remove().call();
      } catch (Exception failure) {
        failures.add(failure);
        throw failure;
      } finally {
        ended.incrementAndGet();
      }
    }

    Lease lock(long millis) throws InterruptedException {
      HoldfastLock lock = holdfast.getLock("job").fenced();
      assertThat(lock.tryLock(30_000, millis, MILLISECONDS)).isTrue();
      return lock.currentLease().orElseThrow();
    }

    int insert(long id) {
      return jdbc.update("INSERT INTO account VALUES (?, 0)", id);
    }
  }

  /** No proxy could serve this class. */
  @Import(Steps.class)
  @SuppressWarnings("UnusedMethod") // Spring calls them.
  static final class KafkaListeners {
    final AtomicInteger advised = new AtomicInteger();
    @Autowired Steps steps;
    @Autowired KafkaTemplate<String, String> kafka;
    @Autowired KafkaListenerEndpointRegistry registry;

    @Bean
    ContainerCustomizer<Object, Object, ConcurrentMessageListenerContainer<Object, Object>> own() {
      MethodInterceptor count =
          call -> {
            advised.addAndGet(call.getMethod().getName().equals("onMessage") ? 1 : 0);
            return call.proceed();
          };
      return container -> {
        if (container.getListenerId().equals("advised")) {
          container.getContainerProperties().setAdviceChain(count);
        }
      };
    }

    @KafkaListener(id = "single", topics = "single")
    private void onRecord() throws Exception {
      steps.run();
    }

    @KafkaListener(id = "batch", topics = "batch", batch = "true")
    private void onBatch(List<String> records) throws Exception {
      assertThat(records).hasSize(1);
      steps.run();
    }

    @KafkaListener(id = "advised", topics = "advised")
    private void onAdvised() throws Exception {
      steps.run();
    }
  }

  @EnableJms
  @Import(Steps.class)
  static final class JmsListeners {
    @Autowired Steps steps;

    @Bean
    static ActiveMQConnectionFactory connections() {
      return new ActiveMQConnectionFactory("vm://0");
    }

    @Bean
    static DefaultJmsListenerContainerFactory jmsListenerContainerFactory(
        ConnectionFactory connections) {
      var factory = new DefaultJmsListenerContainerFactory();
      factory.setConnectionFactory(connections);
      factory.setSessionTransacted(true);
      return factory;
    }

    @JmsListener(destination = "jobs")
    void onJob() throws Exception {
      steps.run();
    }
  }

  private AccountDatabase database;
  private SuiteServers servers;

  @BeforeEach
  void createDatabase(SuiteServers servers) {
    this.servers = servers;
    database = new AccountDatabase(servers.primary(POSTGRESQL), "account");
  }

  @Test
  void kafka_missedUnlock_failsNoLaterDelivery() {
    var broker = new EmbeddedKafkaKraftBroker(1, 1, "single", "batch", "advised");
    broker.brokerProperty("group.initial.rebalance.delay.ms", "0");
    broker.brokerProperty("offsets.topic.num.partitions", "1");
    broker.afterPropertiesSet();
    try (var deployment = new Deployment(servers, database, Store.REDIS)) {
      KafkaListeners listeners =
          deployment
              .autoConfiguring("kafka")
              .start(
                  KafkaListeners.class,
                  "spring.datasource.url=" + database.url(),
                  "spring.kafka.bootstrap-servers=" + broker.getBrokersAsString(),
                  "spring.kafka.consumer.auto-offset-reset=earliest");

      for (String topic : List.of("single", "batch", "advised")) {
        missUnlocks(
            listeners.steps,
            () -> {
              var _ = listeners.kafka.send(topic, "job");
            });
      }
      assertThat(listeners.advised).as("the application's advice runs once").hasValue(5);
      // The container tests for these to set up observations and asynchronous retries.
      Object single =
          listeners
              .registry
              .getListenerContainer("single")
              .getContainerProperties()
              .getMessageListener();
      assertThat(AopUtils.isAopProxy(single)).isFalse();
      assertThat(single).isInstanceOf(RecordMessagingMessageListenerAdapter.class);
      assertThat(((DelegatingMessageListener<?>) single).getDelegate())
          .isExactlyInstanceOf(RecordMessagingMessageListenerAdapter.class);
    } finally {
      broker.destroy();
    }
  }

  @Test
  void jms_missedUnlock_failsNoLaterDelivery(@TempDir Path folder) throws Exception {
    var settings = new ConfigurationImpl();
    settings.setBrokerInstance(folder.toFile());
    settings.setPersistenceEnabled(false).setSecurityEnabled(false).setJMXManagementEnabled(false);
    var broker =
        new EmbeddedActiveMQ().setConfiguration(settings.addAcceptorConfiguration("vm", "vm://0"));
    broker.start();
    try (var deployment = new Deployment(servers, database, Store.REDIS);
        var connections = JmsListeners.connections()) {
      JmsListeners listeners =
          deployment.start(JmsListeners.class, "spring.datasource.url=" + database.url());

      missUnlocks(
          listeners.steps, () -> new JmsTemplate(connections).convertAndSend("jobs", "job"));
    } finally {
      broker.stop();
    }
  }

  private void missUnlocks(Steps steps, Runnable send) {
    database.jdbc.update("DELETE FROM account");
    steps.threads.clear();
    steps.failures.clear();
    var forgotten = new AtomicReference<Lease>();
    // The first delivery also loads classes, which must not use up a lease time.
    deliver(steps, send, () -> steps.holdfast.lock("job").fenced().call(() -> steps.insert(1)));

    deliver(steps, send, () -> forgotten.getAndSet(steps.lock(500)));
    eventually().until(() -> !forgotten.get().isHeld());
    deliver(steps, send, () -> steps.insert(2));
    Callable<?> outlivesItsLease =
        () -> {
          Lease lease = steps.lock(500);
          eventually().until(() -> !lease.isHeld());
          return steps.insert(3);
        };
    Callable<?> retry =
        () -> {
          steps.lock(60_000);
          steps.insert(4);
          steps.holdfast.getLock("job").unlock();
          return null;
        };
    deliver(steps, send, outlivesItsLease, retry);

    assertThat(database.jdbc.queryForList("SELECT id FROM account ORDER BY id", Long.class))
        .containsExactly(1L, 2L, 4L);
    assertThat(steps.failures).singleElement().isInstanceOf(FencedRollbackException.class);
    assertThat(steps.threads).hasSize(1);
  }

  /** Sends one message, and waits for its attempts. */
  private static void deliver(Steps steps, Runnable send, Callable<?>... attempts) {
    int expected = steps.ended.get() + attempts.length;
    steps.next.addAll(List.of(attempts));
    send.run();
    eventually().until(() -> steps.ended.get() >= expected);
  }
}
