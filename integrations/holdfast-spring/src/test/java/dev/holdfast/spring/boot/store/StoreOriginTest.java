package dev.holdfast.spring.boot.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spring.boot.HoldfastConnectionDetails;
import dev.holdfast.spring.boot.TestContexts;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.env.PropertiesPropertySourceLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.FileSystemResource;

/** A failed startup names the settings that are in effect. */
class StoreOriginTest {
  private static final ApplicationContextRunner RUNNER =
      TestContexts.runner().withPropertyValues("holdfast.fail-fast=true");
  // Bound, but not listening.
  private static final Socket RESERVED = new Socket();
  private static String url;

  @BeforeAll
  static void reservePort() throws Exception {
    RESERVED.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    url = "redis://:s3cret@127.0.0.1:" + RESERVED.getLocalPort();
  }

  @AfterAll
  static void releasePort() throws Exception {
    RESERVED.close();
  }

  private static void assertAction(ApplicationContextRunner runner, String... parts) {
    runner.run(context ->
        assertThat(TestContexts.analysis(context).getAction())
            .contains(parts)
            .doesNotContain("s3cret"));
  }

  private static ApplicationContextRunner with(PropertySource<?> source) {
    return RUNNER.withInitializer(it -> it.getEnvironment().getPropertySources().addFirst(source));
  }

  @ParameterizedTest
  @CsvSource({
    "holdfast.url=URL, from holdfast.url",
    "holdfast.url=URL?x=1, from holdfast.url",
    "holdfast.url=s3cret, Correct holdfast.url (",
    "holdfast.url=memory: holdfast.previous-url=URL, from holdfast.previous-url",
    "spring.data.redis.url=URL, from spring.data.redis.url",
    "spring.data.redis.host=127.0.0.1, from spring.data.redis.host",
    "spring.data.redis.host=, from the default"
  })
  void property_isNamed(String properties, String origin) {
    assertAction(
        TestContexts.withoutUrl()
            .withPropertyValues("holdfast.fail-fast=true")
            .withPropertyValues("spring.data.redis.port=" + RESERVED.getLocalPort())
            .withPropertyValues(properties.replace("URL", url).split(" ", -1)),
        origin);
  }

  @Test
  void variable_isNamed() {
    assertAction(
        with(
            new SystemEnvironmentPropertySource(
                "test-systemEnvironment", Map.of("HOLDFAST_URL", url))),
        "HOLDFAST_URL");
  }

  @Test
  void fileAndLine_areNamed(@TempDir Path folder) throws Exception {
    Path file = Files.writeString(folder.resolve("prod.properties"), "\nholdfast.url=" + url);
    assertAction(
        with(
            new PropertiesPropertySourceLoader().load("prod", new FileSystemResource(file)).get(0)),
        "prod.properties] - 2:");
  }

  @Test
  void remoteFile_isNamedWithoutItsLogin() {
    assertAction(
        with(
            new MapPropertySource(
                "https://me:s3cret@git/app.yml?token=s3cret", Map.of("holdfast.url", url))),
        "https://git/app.yml");
  }

  @Test
  void bean_isNamed() {
    assertAction(
        RUNNER.withBean(HoldfastConnectionDetails.class, () -> () -> url),
        "HoldfastConnectionDetails bean");
  }
}
