package dev.holdfast.spring.starter;

import dev.holdfast.testing.server.RedisServer;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/** A running instance of a test application. */
record Instance(ConfigurableApplicationContext context) implements AutoCloseable {

  /** Starts an instance that serves HTTP on a free port. */
  static Instance startWithWebServer(
      Class<?> application, RedisServer redis, String... properties) {
    return start(
        builder(application, redis)
            .properties("server.port=0", "management.endpoints.web.exposure.include=*")
            .properties("management.endpoint.health.show-details=always"),
        properties);
  }

  /** Starts an instance without a web server. */
  static Instance start(Class<?> application, RedisServer redis, String... properties) {
    return start(builder(application, redis).web(WebApplicationType.NONE), properties);
  }

  static SpringApplicationBuilder builder(Class<?> application, RedisServer redis) {
    return new SpringApplicationBuilder(application)
        .bannerMode(Banner.Mode.OFF)
        .properties("spring.data.redis.host=" + redis.host())
        .properties("spring.data.redis.port=" + redis.port());
  }

  private static Instance start(SpringApplicationBuilder builder, String... properties) {
    return new Instance(builder.properties(properties).run());
  }

  <T> T bean(Class<T> type) {
    return context.getBean(type);
  }

  HttpResponse<String> get(String path) throws IOException, InterruptedException {
    return send("GET", path);
  }

  HttpResponse<String> send(String method, String path) throws IOException, InterruptedException {
    String port = context.getEnvironment().getRequiredProperty("local.server.port");
    return HttpClient.newHttpClient()
        .send(
            HttpRequest.newBuilder(URI.create("http://localhost:" + port + path))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .build(),
            HttpResponse.BodyHandlers.ofString());
  }

  @Override
  public void close() {
    context.close();
  }
}
