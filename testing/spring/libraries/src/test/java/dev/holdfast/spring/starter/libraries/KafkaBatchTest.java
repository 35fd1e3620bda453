package dev.holdfast.spring.starter.libraries;

import static dev.holdfast.spring.starter.libraries.Deployment.eventually;
import static dev.holdfast.testing.server.DatabaseProgram.POSTGRESQL;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.RevokeMode;
import dev.holdfast.spring.FencedRollbackException;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.context.annotation.Import;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.RetryListener;
import org.springframework.kafka.test.EmbeddedKafkaKraftBroker;
import org.springframework.kafka.test.utils.KafkaTestUtils;

/** Runs the recipe for a Kafka batch listener on a real broker, with 500 records in one poll. */
@Tag("full")
@ExtendWith(SuiteServers.Resolver.class)
class KafkaBatchTest {

  private static final int RECORDS = 500;
  private static final int PRODUCTS = 400;
  private static final int STOCK = 10;

  @Import({KafkaAutoConfiguration.class, SalesListener.class, SalesBook.class})
  static class Shop {
    @Autowired KafkaTemplate<String, String> kafka;
    @Autowired KafkaListenerEndpointRegistry listeners;
    @Autowired SalesListener listener;
    @Autowired LockClient locks;
  }

  @Import(SalesRetries.class)
  static class RetryingShop extends Shop {
    @Autowired DefaultErrorHandler errors;
  }

  private final EmbeddedKafkaKraftBroker broker = new EmbeddedKafkaKraftBroker(1, 1, "sales");

  /** The cause of each failed attempt. */
  private final List<Throwable> failures = new CopyOnWriteArrayList<>();

  private final List<Integer> batchSizes = new CopyOnWriteArrayList<>();
  private AccountDatabase database;
  private Deployment deployment;
  private LockClient other;

  @BeforeEach
  void start(SuiteServers servers) {
    broker.afterPropertiesSet();
    database = new AccountDatabase(servers.primary(POSTGRESQL));
    database.jdbc.execute("CREATE TABLE product (id TEXT PRIMARY KEY, stock INT NOT NULL)");
    database.jdbc.update(
        "INSERT INTO product SELECT i, ? FROM generate_series(0, ?) i", STOCK, PRODUCTS - 1);
    deployment = new Deployment(servers, database, Store.REDIS);
    other = LockClient.connect(servers.redis().uri());
  }

  @AfterEach
  void stop() {
    try (LockClient closedClient = other;
        Deployment closed = deployment) {
      assertThat(batchSizes).allMatch(size -> size == RECORDS);
    } finally {
      broker.destroy();
    }
  }

  /** Starts an application whose listener has not begun, and sends the records. */
  private <T extends Shop> T startShop(Class<T> type) {
    T shop =
        deployment.start(
            type,
            "spring.datasource.url=" + database.url(),
            "spring.kafka.bootstrap-servers=" + broker.getBrokersAsString(),
            "spring.kafka.consumer.auto-offset-reset=earliest",
            "spring.kafka.listener.auto-startup=false",
            "holdfast.default-wait=50ms");
    for (int i = 0; i < RECORDS; i++) {
      var unused = shop.kafka.send("sales", String.valueOf(i % PRODUCTS), "1");
    }
    shop.kafka.flush();
    if (shop instanceof RetryingShop retrying) {
      retrying.errors.setRetryListeners(new FailureLog());
    }
    return shop;
  }

  private final class FailureLog implements RetryListener {
    @Override
    public void failedDelivery(ConsumerRecord<?, ?> record, Exception failure, int attempt) {}

    @Override
    public void failedDelivery(ConsumerRecords<?, ?> records, Exception failure, int attempt) {
      batchSizes.add(records.count());
      failures.add(failure.getCause());
    }
  }

  private static void consume(Shop shop) {
    shop.listeners.getListenerContainers().forEach(it -> it.start());
  }

  private long committedOffset() throws Exception {
    var offset = KafkaTestUtils.getCurrentOffset(broker.getBrokersAsString(), "stock", "sales", 0);
    return offset == null ? 0 : offset.offset();
  }

  private List<Integer> stocks() {
    return database.jdbc.queryForList("SELECT stock FROM product ORDER BY id::int", Integer.class);
  }

  private void awaitEachRecordAppliedOnce() {
    eventually().until(() -> committedOffset() == RECORDS);
    List<Integer> stocks = stocks();
    assertThat(stocks.subList(0, RECORDS - PRODUCTS)).containsOnly(STOCK - 2);
    assertThat(stocks.subList(RECORDS - PRODUCTS, PRODUCTS)).containsOnly(STOCK - 1);
  }

  @Test
  void busyLock_keepsTheOffsets_untilTheBatchIsApplied() throws Exception {
    RetryingShop shop = startShop(RetryingShop.class);
    shop.listener.onSales(List.of());
    try (Lease unused = other.lock("product:99").acquire()) {
      consume(shop);
      // The default handler gives up after ten attempts.
      eventually().until(() -> failures.size() > 10);
      assertThat(committedOffset()).isZero();
      assertThat(stocks()).containsOnly(STOCK);
    }
    awaitEachRecordAppliedOnce();
    assertThat(failures).hasOnlyElementsOfType(LockNotAcquiredException.class);
  }

  @Test
  void lostLock_rollsTheBatchBack_andTheRetryAppliesIt() throws Exception {
    RetryingShop shop = startShop(RetryingShop.class);
    try (Connection blocker = database.jdbc.getDataSource().getConnection()) {
      blocker.setAutoCommit(false);
      blocker.createStatement().execute("SELECT 1 FROM product WHERE id = '250' FOR UPDATE");
      consume(shop);
      eventually().until(database::hasRowWaiter);
      long token = other.lock("product:7").inspect().holders().get(0).fencingToken();
      other.revoke("product:7", token, RevokeMode.FORCE, Duration.ZERO);
      eventually().until(() -> shop.locks.status().held().size() < PRODUCTS);
    }
    awaitEachRecordAppliedOnce();
    assertThat(failures).singleElement().isInstanceOf(FencedRollbackException.class);
  }

  @Test
  void defaultErrorHandler_commitsTheOffsetsOfABatchThatItCouldNotApply() throws Exception {
    Shop shop = startShop(Shop.class);
    try (Lease unused = other.lock("product:99").acquire()) {
      consume(shop);
      eventually().until(() -> committedOffset() == RECORDS);
    }
    assertThat(stocks()).containsOnly(STOCK);
  }
}
