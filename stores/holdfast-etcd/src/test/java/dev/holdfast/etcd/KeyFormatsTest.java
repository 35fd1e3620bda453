package dev.holdfast.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockClient;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.TestCertificates;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class KeyFormatsTest {
  /** An Ed25519 key selects another TLS provider, which must verify the server too. */
  @Test
  void pastedFiles_andOtherKeyFormats_work_andTheServerIsVerified(@TempDir Path folder)
      throws Exception {
    TestCertificates files = TestCertificates.create(folder, "IP:127.0.0.1");
    try (EtcdServer server = EtcdServer.start(files)) {
      String uri =
          "%s?connectTimeout=30s&ca=%s&cert=%s&key=%s"
              .formatted(
                  server.uri(),
                  files.caCertificate(),
                  files.clientCertificate(),
                  files.clientKey());
      Files.writeString(
          folder.resolve("pasted"),
          "\uFEFF" + Files.readString(files.caCertificate()).replace("\n", " \r\n"));
      for (String key :
          List.of(
              "genrsa -traditional",
              "ecparam -genkey -name secp384r1",
              "genpkey -algorithm ed25519")) {
        files.replaceClientKey(key);

        try (LockClient client = LockClient.connect(uri.replace("ca.crt", "pasted"))) {
          assertThat(client.lock("n").isLocked()).isFalse();
        }
        assertThatThrownBy(() -> LockClient.connect(uri.replace("127.0.0.1", "localhost")).close())
            .hasMessageContaining("for another host");
        assertThatThrownBy(() -> LockClient.connect(uri.replace("ca.crt", "client.crt")).close())
            .hasMessageContaining("an issuer in ca=");
      }
    }
  }
}
