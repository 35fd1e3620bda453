package dev.holdfast.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockClient;
import dev.holdfast.LockView;
import dev.holdfast.RevokeMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.integration.aggregator.AggregatingMessageHandler;
import org.springframework.integration.aggregator.DefaultAggregatingMessageGroupProcessor;
import org.springframework.integration.channel.QueueChannel;
import org.springframework.integration.config.EnableIntegration;
import org.springframework.integration.leader.Candidate;
import org.springframework.integration.leader.Context;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.store.SimpleMessageStore;
import org.springframework.integration.support.MessageBuilder;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.messaging.Message;

/**
 * Tests Spring Integration components that share a registry's locks across two simulated processes.
 */
class ComponentsTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private static final TwoProcesses PROCESSES = new TwoProcesses();

  @Configuration(proxyBeanMethods = false)
  @EnableIntegration
  static class Application {

    @Bean
    HoldfastLockRegistry locks() {
      return new HoldfastLockRegistry(PROCESSES.one, "groups");
    }
  }

  @AfterAll
  static void disconnect() {
    PROCESSES.close();
  }

  private static LockRegistryLeaderInitiator initiator(LockClient client, Candidate candidate) {
    LockRegistryLeaderInitiator initiator =
        new LockRegistryLeaderInitiator(new HoldfastLockRegistry(client, "leader"), candidate);
    initiator.setHeartBeatMillis(50);
    initiator.setBusyWaitMillis(50);
    return initiator;
  }

  @Test
  void leaderInitiator_leadsInOneProcess_andTheOtherTakesOverWhenItStops() {
    String role = UUID.randomUUID().toString();
    LockRegistryLeaderInitiator first = initiator(PROCESSES.one, new DefaultCandidate("one", role));
    LockRegistryLeaderInitiator second =
        initiator(PROCESSES.other, new DefaultCandidate("one", role));
    first.start();
    await().atMost(TIMEOUT).until(() -> first.getContext().isLeader());
    second.start();
    assertThat(PROCESSES.other.lock("leader:" + role).isLocked()).isTrue();
    assertThat(second.getContext().isLeader()).isFalse();

    first.stop();

    await().atMost(TIMEOUT).until(() -> second.getContext().isLeader());
    assertThat(first.getContext().isLeader()).isFalse();
    second.stop();
    await().atMost(TIMEOUT).until(() -> !PROCESSES.other.lock("leader:" + role).isLocked());
  }

  @Test
  void leaderInitiator_whoseLockIsLost_stepsDown_andIsReelected() throws Exception {
    String role = UUID.randomUUID().toString();
    List<String> events = new CopyOnWriteArrayList<>();
    LockRegistryLeaderInitiator initiator =
        initiator(
            PROCESSES.one,
            new DefaultCandidate("one", role) {
              @Override
              public void onGranted(Context context) {
                events.add("granted");
              }

              @Override
              public void onRevoked(Context context) {
                events.add("revoked");
              }
            });
    initiator.start();
    await().atMost(TIMEOUT).until(() -> events.size() == 1);
    LockView leader = PROCESSES.other.lock("leader:" + role).inspect();

    var _ =
        PROCESSES.other.revoke(
            leader.name(), leader.holders().get(0).fencingToken(), RevokeMode.FORCE, TIMEOUT);

    await().atMost(TIMEOUT).until(() -> events.size() == 3);
    assertThat(events).containsExactly("granted", "revoked", "granted");
    initiator.stop();
  }

  @Test
  void aggregator_releasesEachGroupOnce_whenTwoProcessesReceiveItsMessages() {
    int groups = 20;
    int size = 10;
    try (var context = new AnnotationConfigApplicationContext(Application.class)) {
      SimpleMessageStore shared = new SimpleMessageStore();
      QueueChannel released = new QueueChannel();
      List<CompletableFuture<Void>> senders = new ArrayList<>();
      for (int process = 0; process < 2; process++) {
        AggregatingMessageHandler aggregator =
            new AggregatingMessageHandler(new DefaultAggregatingMessageGroupProcessor(), shared);
        aggregator.setLockRegistry(
            process == 0
                ? context.getBean(LockRegistry.class)
                : new HoldfastLockRegistry(PROCESSES.other, "groups"));
        aggregator.setOutputChannel(released);
        aggregator.setExpireGroupsUponCompletion(true);
        aggregator.setBeanFactory(context);
        aggregator.afterPropertiesSet();
        int firstNumber = process;
        senders.add(
            CompletableFuture.runAsync(
                () -> {
                  for (int group = 0; group < groups; group++) {
                    for (int number = firstNumber; number < size; number += 2) {
                      aggregator.handleMessage(message(group, number, size));
                    }
                  }
                },
                task -> new Thread(task).start()));
      }
      senders.forEach(sender -> assertThat(sender).succeedsWithin(TIMEOUT));

      List<Message<?>> results = released.clear();
      assertThat(results).hasSize(groups);
      assertThat(results).allMatch(result -> ((List<?>) result.getPayload()).size() == size);
    }
  }

  private static Message<String> message(int group, int number, int size) {
    return MessageBuilder.withPayload(group + "-" + number)
        .setCorrelationId("group-" + group)
        .setSequenceNumber(number + 1)
        .setSequenceSize(size)
        .build();
  }
}
