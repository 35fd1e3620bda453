package dev.holdfast.spring.starter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.HoldfastException;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.TestCertificates;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Configuration;

/** The lock client uses the SSL bundle of the application's Redis. */
class SslBundleTest {

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  static class Application {}

  @Test
  void locks_useTheRedisSslBundle_andFollowItsReloads(
      @TempDir Path folder, @TempDir Path renewedFolder) throws Exception {
    TestCertificates certificates = TestCertificates.create(folder, "IP:127.0.0.1");
    String bundle = "spring.ssl.bundle.pem.redis.";
    try (RedisServer redis = RedisServer.builder().tlsWithClientCertificates(certificates).start();
        Instance instance =
            Instance.start(
                Application.class,
                redis,
                "spring.data.redis.ssl.bundle=redis",
                "spring.ssl.bundle.watch.file.quiet-period=100ms",
                bundle + "reload-on-update=true",
                bundle + "truststore.certificate=" + certificates.caCertificate(),
                bundle + "keystore.certificate=" + certificates.clientCertificate(),
                bundle + "keystore.private-key=" + certificates.clientKey());
        Lease lease = instance.bean(LockClient.class).lock("n").acquire(Duration.ofSeconds(20))) {
      assertThat(instance.bean(LockClient.class).store()).startsWith("rediss://");

      TestCertificates renewed = TestCertificates.create(renewedFolder, "IP:127.0.0.1");
      try (RawRedis raw = redis.raw()) {
        Files.write(certificates.serverKey(), Files.readAllBytes(renewed.serverKey()));
        Files.write(
            certificates.serverCertificate(), Files.readAllBytes(renewed.serverCertificate()));
        // Changing one TLS setting makes Redis reload all of its certificate and key files.
        raw.command("CONFIG", "SET", "tls-ca-cert-file", renewed.caCertificate().toString());
        Files.write(certificates.caCertificate(), Files.readAllBytes(renewed.caCertificate()));
        Files.write(certificates.clientKey(), Files.readAllBytes(renewed.clientKey()));
        Files.write(
            certificates.clientCertificate(), Files.readAllBytes(renewed.clientCertificate()));
        raw.command("CLIENT", "KILL", "USER", "default");
      }
      DistributedLock lock = instance.bean(LockClient.class).lock("n");
      await()
          .atMost(Duration.ofSeconds(25))
          .ignoreExceptionsInstanceOf(HoldfastException.class)
          .until(() -> lock.inspect().holders().size() == 1);
      assertThat(lease.isHeld()).isTrue();
    }
  }
}
