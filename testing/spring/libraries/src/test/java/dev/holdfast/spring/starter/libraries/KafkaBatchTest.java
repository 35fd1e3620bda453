package dev.holdfast.spring.starter.libraries;

import static dev.holdfast.spring.starter.libraries.Deployment.eventually;
import static dev.holdfast.testing.server.DatabaseProgram.POSTGRESQL;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.RevokeMode;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.testing.ManualPage;
import dev.holdfast.testing.server.DatabaseProgram;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.test.EmbeddedKafkaKraftBroker;
import org.springframework.util.backoff.FixedBackOff;

/** Runs the recipe for a Kafka batch listener on a real broker, and judges it by the stock. */
@Tag("slow")
@ExtendWith(SuiteServers.Resolver.class)
class KafkaBatchTest {

  private static final int RECORDS = 500;
  private static final int PRODUCTS = 400;
  private static final int STOCK = 100;

  /** Spring's default error handler drops a batch after this many. */
  private static final int DEFAULT_ATTEMPTS = 10;

  static class OwnFactories extends KafkaShop {
    @Bean
    static ConsumerFactory<String, Object> consumerFactory(
        @Value("${spring.kafka.bootstrap-servers}") String brokers) {
      return new DefaultKafkaConsumerFactory<>(
          Map.of(
              "bootstrap.servers",
              brokers,
              "auto.offset.reset",
              "earliest",
              "key.deserializer",
              StringDeserializer.class,
              "value.deserializer",
              StringDeserializer.class));
    }

    @Bean
    static ConcurrentKafkaListenerContainerFactory<String, Object> kafkaListenerContainerFactory(
        ConsumerFactory<String, Object> consumers) {
      var factory = new ConcurrentKafkaListenerContainerFactory<String, Object>();
      factory.setConsumerFactory(consumers);
      return factory;
    }
  }

  static class OtherListener extends KafkaShop {
    @KafkaListener(topics = "other", groupId = "other")
    void onOther(String message) {
      throw new IllegalArgumentException(message);
    }
  }

  static class OwnErrorHandler extends OtherListener {
    final List<String> droppedTopics = new CopyOnWriteArrayList<>();

    @Bean
    DefaultErrorHandler dropAtOnce() {
      return new DefaultErrorHandler(
          (dropped, failure) -> droppedTopics.add(dropped.topic()), new FixedBackOff(0, 0));
    }
  }

  static class TwoTopics extends KafkaShop {
    @KafkaListener(topics = "other", groupId = "other", batch = "true")
    void onOtherSales(List<ConsumerRecord<String, String>> sales) {
      listener.onSales(sales);
    }
  }

  private final EmbeddedKafkaKraftBroker broker =
      new EmbeddedKafkaKraftBroker(1, 1, "sales", "other");

  private SuiteServers servers;
  private Admin admin;
  private AccountDatabase database;
  private Deployment deployment;
  private LockClient other;

  @BeforeEach
  void start(SuiteServers servers) {
    this.servers = servers;
    broker.brokerProperty("group.initial.rebalance.delay.ms", "0");
    broker.brokerProperty("offsets.topic.num.partitions", "1");
    broker.afterPropertiesSet();
    admin = Admin.create(Map.of("bootstrap.servers", broker.getBrokersAsString()));
    other = LockClient.connect(servers.redis().uri());
  }

  @AfterEach
  void stop() {
    try (Admin closedAdmin = admin;
        LockClient closedClient = other;
        Deployment closed = deployment) {
      // All close before the broker.
    } finally {
      broker.destroy();
    }
  }

  @Test
  @Tag("full")
  void busyLock_keepsTheOffsets_untilTheBatchIsApplied() throws Exception {
    KafkaShop shop =
        startShop(
            KafkaShop.class,
            "spring.kafka.consumer.enable-auto-commit=true",
            "spring.kafka.consumer.auto-commit-interval=100ms");
    shop.listener.onSales(List.of());
    shop.sell("sales", 0, RECORDS, PRODUCTS);
    try (Lease _ = other.lock("product:99").acquire()) {
      shop.consume();
      eventually().until(() -> shop.failures.size() > 2);
      assertThat(committed("stock")).isZero();
      assertThat(sold()).containsOnly(0);
    }
    awaitLargestPollAppliedOnce(shop);
    assertThat(shop.failures).hasOnlyElementsOfType(LockNotAcquiredException.class);
  }

  @Test
  @Tag("full")
  void lostLock_rollsTheBatchBack_andTheRetryAppliesIt() throws Exception {
    KafkaShop shop = startShop(KafkaShop.class);
    shop.sell("sales", 0, RECORDS, PRODUCTS);
    try (Connection blocker = database.jdbc.getDataSource().getConnection()) {
      blocker.setAutoCommit(false);
      blocker.createStatement().execute("SELECT 1 FROM product WHERE id = '250' FOR UPDATE");
      shop.consume();
      eventually().until(database::hasRowWaiter);
      long token = other.lock("product:7").inspect().holders().get(0).fencingToken();
      other.revoke("product:7", token, RevokeMode.FORCE, Duration.ZERO);
      eventually().until(() -> shop.locks.status().held().size() < PRODUCTS);
    }
    awaitLargestPollAppliedOnce(shop);
    assertThat(shop.failures).singleElement().isInstanceOf(FencedRollbackException.class);
  }

  @Test
  void rebalanceDuringTheRetries_countsEachSaleOnce() throws Exception {
    // Kafka gives the only partition to the member with the lowest id.
    KafkaShop first = startShop(KafkaShop.class, "spring.kafka.consumer.client-id=b");
    KafkaShop second = startShop(KafkaShop.class, "spring.kafka.consumer.client-id=a");
    first.sell("sales", 0, 10, 1);
    try (Lease _ = other.lock("product:0").acquire()) {
      first.consume();
      eventually().until(() -> !first.failures.isEmpty());
      second.consume();
      eventually().until(() -> !second.failures.isEmpty());
    }

    eventually().until(() -> !first.batches.isEmpty() && !second.batches.isEmpty());
    assertThat(sold().get(0)).isEqualTo(10);
    eventually().until(() -> committed("stock") == 10);
  }

  @Test
  void applicationsOwnFactories_doNotDropABatchWhoseLockIsBusy() throws Exception {
    KafkaShop shop = startShop(OwnFactories.class);
    shop.sell("sales", 0, 10, 1);
    try (Lease _ = other.lock("product:0").acquire()) {
      shop.consume();
      eventually().until(() -> shop.failures.size() > DEFAULT_ATTEMPTS || committed("stock") > 0);
    }

    eventually().until(() -> committed("stock") == 10);
    assertThat(sold().get(0)).isEqualTo(10);
  }

  @Test
  @Tag("full")
  void applicationsErrorHandler_appliesOnlyToItsOtherListener() throws Exception {
    OwnErrorHandler shop = startShop(OwnErrorHandler.class);
    shop.sell("sales", 0, 10, 1);
    shop.sell("other", 0, 1, 1);
    try (Lease _ = other.lock("product:0").acquire()) {
      shop.consume();
      eventually().until(() -> shop.failures.size() > 1 && committed("other") == 1);
    }

    eventually().until(() -> committed("stock") == 10);
    assertThat(shop.droppedTopics).containsExactly("other");
    assertThat(sold().get(0)).isEqualTo(10);
  }

  @Test
  @Tag("full")
  void otherListener_stillGivesUpOnARecord() {
    KafkaShop shop = startShop(OtherListener.class);
    shop.sell("other", 0, 1, 1);
    shop.consume();

    eventually().until(() -> committed("other") == 1);
  }

  @Test
  @Tag("full")
  void exceptionThatSpringConsidersFatal_keepsTheOffsets() throws Exception {
    KafkaShop shop =
        startShop(
            KafkaShop.class,
            "spring.kafka.consumer.value-deserializer=" + ByteArrayDeserializer.class.getName());
    shop.sell("sales", 0, 10, 1);
    shop.consume();

    eventually().until(() -> shop.failures.size() > 2 || committed("stock") > 0);
    assertThat(shop.failures).hasOnlyElementsOfType(ClassCastException.class);
    assertThat(committed("stock")).isZero();
  }

  @ParameterizedTest
  @Tag("full")
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void partlyKnownBatch_countsOnlyItsNewSales(DatabaseProgram program) throws Exception {
    deployOn(program);
    KafkaShop shop = startShop(KafkaShop.class);
    shop.sell("sales", 0, 10, 1);
    shop.consume();
    eventually().until(() -> committed("stock") == 10);
    shop.stopConsuming();

    var rewound = Map.of(new TopicPartition("sales", 0), new OffsetAndMetadata(4));
    admin.alterConsumerGroupOffsets("stock", rewound).all().get(30, SECONDS);
    shop.sell("sales", 0, 5, 1);
    shop.consume();

    eventually().until(() -> committed("stock") == 15);
    assertThat(shop.batches).containsExactly(10, 11);
    assertThat(sold().get(0)).isEqualTo(15);
  }

  @Test
  @Tag("full")
  void equalOffsets_ofOtherPartitionsAndTopics_allCount_onTwoInstances() throws Exception {
    admin.createPartitions(Map.of("sales", NewPartitions.increaseTo(2))).all().get(30, SECONDS);
    List<KafkaShop> shops = List.of(startShop(TwoTopics.class), startShop(TwoTopics.class));
    shops.forEach(KafkaShop::consume);
    eventually().until(() -> shops.stream().allMatch(shop -> salesPartitions(shop) == 1));

    var kafka = shops.get(0).kafka;
    long time = System.currentTimeMillis();
    for (int i = 0; i < 10; i++) {
      var unused = kafka.send("sales", 0, time, "0", "1");
      unused = kafka.send("sales", 1, time, "0", "1");
      unused = kafka.send("other", 0, time, "0", "1");
    }

    eventually().until(() -> committed("stock") == 20 && committed("other") == 10);
    assertThat(sold().get(0)).isEqualTo(30);
  }

  @Test
  @Tag("full")
  void recreatedTopic_whoseOffsetsStartAgain_countsItsSales() throws Exception {
    KafkaShop shop = startShop(KafkaShop.class);
    shop.sell("sales", 0, 10, 1);
    shop.consume();
    eventually().until(() -> committed("stock") == 10);
    shop.stopConsuming();

    admin.deleteTopics(List.of("sales")).all().get(30, SECONDS);
    eventually().until(() -> committed("stock") == 0);
    broker.addTopics("sales");
    shop.kafka.getProducerFactory().reset();
    shop.sell("sales", 0, 5, 1);
    shop.consume();

    eventually().until(() -> committed("stock") == 5);
    assertThat(sold().get(0)).isEqualTo(15);
  }

  private void deployOn(DatabaseProgram program) {
    database = new AccountDatabase(servers.primary(program));
    database.jdbc.execute("CREATE TABLE product (id VARCHAR(9) PRIMARY KEY, stock INT NOT NULL)");
    database.jdbc.batchUpdate(
        "INSERT INTO product VALUES (?, ?)",
        Stream.iterate(0, id -> id < PRODUCTS, id -> id + 1)
            .map(id -> new Object[] {id.toString(), STOCK})
            .toList());
    database.jdbc.execute(
        ManualPage.read("docs/recipes.md").find("(?s)(CREATE TABLE counted_sale .*?);"));
    deployment = new Deployment(servers, database, Store.REDIS).autoConfiguring("kafka");
  }

  /** Starts an instance whose listeners have not begun. */
  private <T extends KafkaShop> T startShop(Class<T> type, String... properties) {
    if (deployment == null) {
      deployOn(POSTGRESQL);
    }
    Stream<String> defaults =
        Stream.of(
            "spring.datasource.url=" + database.url(),
            "spring.kafka.bootstrap-servers=" + broker.getBrokersAsString(),
            "spring.kafka.consumer.auto-offset-reset=earliest",
            "spring.kafka.consumer.heartbeat-interval=100ms",
            "holdfast.default-wait=50ms");
    return deployment.start(
        type, Stream.concat(defaults, Stream.of(properties)).toArray(String[]::new));
  }

  private static long salesPartitions(KafkaShop shop) {
    return shop.listeners.getListenerContainers().stream()
        .flatMap(container -> container.getAssignedPartitions().stream())
        .filter(partition -> partition.topic().equals("sales"))
        .count();
  }

  /** The sum of a group's committed offsets. */
  private long committed(String group) throws Exception {
    var offsets = admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata();
    return offsets.get(30, SECONDS).values().stream().mapToLong(OffsetAndMetadata::offset).sum();
  }

  /** How far the stock of each product has fallen. */
  private List<Integer> sold() {
    return database.jdbc.queryForList(
        "SELECT ? - stock FROM product ORDER BY LENGTH(id), id", Integer.class, STOCK);
  }

  private void awaitLargestPollAppliedOnce(KafkaShop shop) {
    eventually().until(() -> committed("stock") == RECORDS);
    assertThat(shop.batches).containsExactly(RECORDS);
    assertThat(sold().subList(0, RECORDS - PRODUCTS)).containsOnly(2);
    assertThat(sold().subList(RECORDS - PRODUCTS, PRODUCTS)).containsOnly(1);
  }
}
