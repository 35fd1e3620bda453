package com.example.shop;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * A stub payment service. It blocks the charge of the customer "slow" until the test resumes it.
 */
final class PaymentService implements AutoCloseable {

  /** Customers who have paid and have not been refunded. */
  final Set<String> paid = ConcurrentHashMap.newKeySet();

  final CountDownLatch slowChargeStarted = new CountDownLatch(1);
  final CountDownLatch resumeSlowCharge = new CountDownLatch(1);

  private final AtomicInteger numbers = new AtomicInteger();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpServer server;
  private final Consumer<String> whileCharging;

  PaymentService() throws IOException {
    this(customer -> {});
  }

  /** Calls {@code whileCharging} with the customer while the shop waits for the response. */
  PaymentService(Consumer<String> whileCharging) throws IOException {
    this.whileCharging = whileCharging;
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(threads);
    server.createContext("/payments", this::handle);
    server.start();
  }

  String url() {
    return "http://localhost:" + server.getAddress().getPort();
  }

  private void handle(HttpExchange exchange) throws IOException {
    String query = exchange.getRequestURI().getQuery();
    String customer = query.replaceAll("(customer|number)=([a-z]+).*", "$2");
    if (exchange.getRequestMethod().equals("DELETE")) {
      paid.remove(customer);
      exchange.sendResponseHeaders(204, -1);
    } else {
      if (customer.equals("slow")) {
        slowChargeStarted.countDown();
        awaitResume();
      }
      whileCharging.accept(customer);
      paid.add(customer);
      byte[] number = (customer + "-" + numbers.incrementAndGet()).getBytes();
      exchange.sendResponseHeaders(200, number.length);
      exchange.getResponseBody().write(number);
    }
    exchange.close();
  }

  private void awaitResume() {
    try {
      resumeSlowCharge.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }
}
