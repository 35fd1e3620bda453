package dev.holdfast.spring.starter.jpa;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.starter.jpa.Model.Wallet;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.RedisServer;
import jakarta.persistence.EntityManager;
import jakarta.persistence.PersistenceContext;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.Banner;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Tests that no update is lost under open-in-view, Spring Boot's default, when a controller loads
 * an entity before it calls a locked method. Runs two web application instances.
 */
@Tag("slow")
class OpenInViewTest {

  private static final int THREADS = 8;
  private static final int DEPOSITS = 200;

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  @Import({Wallets.class, Controller.class})
  static class Application {
    @Bean
    PersistenceManagedTypes types() {
      return PersistenceManagedTypes.of(
          Model.TYPES.stream().map(Class::getName).toArray(String[]::new));
    }
  }

  static class Wallets {
    @PersistenceContext EntityManager entities;

    /** As in a Spring Data repository. */
    @Transactional(readOnly = true)
    public Wallet findById(int id) {
      return entities.find(Wallet.class, id);
    }

    @Locked(name = "wallet", waitFor = "60s")
    @Transactional
    public void deposit(int id) {
      entities.find(Wallet.class, id).balance++;
    }

    /** Unrelated to the lock, but it flushes the request's persistence context. */
    @Transactional
    public void audit() {}
  }

  @RestController
  static class Controller {
    private final Wallets wallets;
    private final HoldfastTemplate holdfast;

    Controller(Wallets wallets, HoldfastTemplate holdfast) {
      this.wallets = wallets;
      this.holdfast = holdfast;
    }

    @PostMapping("/wallets/{id}/unsaved-deposits")
    String depositWithoutATransaction(@PathVariable("id") int id) {
      Lock first = holdfast.getLock("wallet").fenced();
      Lock second = holdfast.getLock("ledger").fenced();
      try {
        first.lock();
        second.lock();
        try {
          wallets.findById(id).balance++;
        } finally {
          second.unlock();
          first.unlock();
        }
        return "accepted";
      } catch (LockedDeclarationException refused) {
        return "refused";
      } finally {
        wallets.audit();
      }
    }

    @PostMapping("/wallets/{id}/deposits")
    String deposit(@PathVariable("id") int id) {
      Wallet wallet = wallets.findById(id);
      wallets.deposit(id);
      // The owner is loaded lazily, so this needs the request's persistence context to be still
      // open.
      return wallet.owner.name() + " " + wallet.balance;
    }
  }

  @Test
  void concurrentDeposits_areAllCounted_orRefused() throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    try (RedisServer redis = RedisServer.start();
        DatabaseServer postgres = DatabaseServer.start(DatabaseProgram.POSTGRESQL);
        var first = start(redis, postgres, "create-only");
        var second = start(redis, postgres, "none")) {
      JdbcTemplate database = new JdbcTemplate(new DriverManagerDataSource(postgres.jdbcUrl()));
      database.update("INSERT INTO owner (id, name) VALUES (1, 'Ann')");
      database.update("INSERT INTO wallet (id, balance, owner_id) VALUES (1, 0, 1)");
      HttpClient client = HttpClient.newHttpClient();
      List<Future<HttpResponse<String>>> responses = new ArrayList<>();
      List<String> expected = new ArrayList<>();
      for (int i = 1; i <= DEPOSITS; i++) {
        HttpRequest request = post(i % 2 == 0 ? first : second, "deposits");
        responses.add(
            threads.submit(() -> client.send(request, HttpResponse.BodyHandlers.ofString())));
        expected.add("Ann " + i);
      }
      List<String> bodies = new ArrayList<>();
      for (Future<HttpResponse<String>> response : responses) {
        bodies.add(response.get().body());
      }
      assertThat(database.queryForObject("SELECT balance FROM wallet", Integer.class))
          .isEqualTo(DEPOSITS);
      assertThat(bodies).containsExactlyInAnyOrderElementsOf(expected);

      // The refusal skips the second unlock. If that lock leaked, later requests would hang.
      responses.clear();
      for (int i = 0; i < 40; i++) {
        HttpRequest request = post(i % 2 == 0 ? first : second, "unsaved-deposits");
        responses.add(
            threads.submit(() -> client.send(request, HttpResponse.BodyHandlers.ofString())));
      }
      for (Future<HttpResponse<String>> response : responses) {
        assertThat(response.get().body()).isEqualTo("refused");
      }
      assertThat(database.queryForObject("SELECT balance FROM wallet", Integer.class))
          .isEqualTo(DEPOSITS);
    } finally {
      threads.shutdownNow();
    }
  }

  private static ConfigurableApplicationContext start(
      RedisServer redis, DatabaseServer database, String ddlAuto) {
    return new SpringApplicationBuilder(Application.class)
        .bannerMode(Banner.Mode.OFF)
        .run(
            // Enables JPA, which the default test properties exclude.
            "--spring.autoconfigure.exclude=",
            "--server.address=127.0.0.1",
            "--server.port=0",
            "--holdfast.jdbc.initialize-schema=always",
            "--spring.data.redis.host=" + redis.host(),
            "--spring.data.redis.port=" + redis.port(),
            "--spring.datasource.url=" + database.jdbcUrl(),
            "--spring.jpa.hibernate.ddl-auto=" + ddlAuto);
  }

  private static HttpRequest post(ConfigurableApplicationContext instance, String resource) {
    String port = instance.getEnvironment().getRequiredProperty("local.server.port");
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/wallets/1/" + resource))
        .POST(HttpRequest.BodyPublishers.noBody())
        .build();
  }
}
