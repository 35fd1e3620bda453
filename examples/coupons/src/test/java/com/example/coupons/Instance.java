package com.example.coupons;

import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.Ports;
import dev.holdfast.testing.server.RedisServer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The application in a process of its own. */
final class Instance implements AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  private final int port = Ports.free();
  private final LineProcess process;

  Instance(RedisServer redis, DatabaseServer database) {
    process =
        ChildJvm.of(
                Application.class,
                "--server.address=127.0.0.1",
                "--server.port=" + port,
                "--spring.data.redis.port=" + redis.port(),
                "--spring.datasource.url=" + database.jdbcUrl(),
                "--spring.jpa.properties.hibernate.session_factory.statement_inspector="
                    + Breakpoint.class.getName(),
                "--holdfast.session.ttl=6s")
            .options("-Xmx192m")
            .start();
  }

  void awaitStart() {
    process.await(line -> line.contains("Started Application"), TIMEOUT);
  }

  /** Sends one request, and returns its status. */
  CompletableFuture<Integer> request(long campaign, String customer) {
    String uri =
        "http://127.0.0.1:" + port + "/campaigns/" + campaign + "/coupons?customer=" + customer;
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(uri))
            .timeout(TIMEOUT)
            .POST(HttpRequest.BodyPublishers.noBody())
            .build();
    return HTTP.sendAsync(request, HttpResponse.BodyHandlers.discarding())
        .thenApply(HttpResponse::statusCode);
  }

  /** Like a customer, who tries again when the answer says so. */
  CompletableFuture<Integer> buy(long campaign, String customer) {
    return request(campaign, customer)
        .thenCompose(status ->
            status == 503 ? buy(campaign, customer) : CompletableFuture.completedFuture(status));
  }

  /** Stops all threads with SIGSTOP, including the one that renews the session. */
  void pauseAtBreakpoint() {
    process.await(Breakpoint.REACHED, TIMEOUT);
    process.pause();
  }

  void resume() {
    process.send("");
    process.resume();
  }

  @Override
  public void close() {
    process.close();
  }
}
