package dev.holdfast.etcd.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.StoreAddress;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.channel.ConnectTimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The advice for failures whose form depends on timing or on the server's release. */
class EtcdErrorsTest {

  private static Throwable translate(String scheme, Status status) {
    return new EtcdErrors(EtcdOptions.of(StoreAddress.parse(scheme + "://127.0.0.1")))
        .translate(new CallFailedException(status), "");
  }

  @ParameterizedTest
  @CsvSource({
    "etcd, UNAVAILABLE, Network closed for unknown reason, write etcds://",
    "etcds, UNAVAILABLE, Connection closed while performing TLS negotiation, write etcd://",
    "etcd, UNAVAILABLE, etcdserver: no leader, majority",
    "etcds, FAILED_PRECONDITION, etcdserver: user name not found, common name",
    "etcd, UNIMPLEMENTED, Method not found, host and port",
  })
  void failure_namesItsRemedy(String scheme, Status.Code code, String text, String remedy) {
    assertThat(translate(scheme, code.toStatus().withDescription(text)))
        .hasMessageContaining(remedy)
        .hasMessageNotContaining("another protocol");
  }

  @Test
  void incompatibleGrpcJars_nameTheBom() {
    Error missing = new NoClassDefFoundError("io/grpc/InternalGlobalInterceptors");
    assertThat(translate("etcd", Status.INTERNAL.withCause(missing)))
        .hasMessageContainingAll("InternalGlobalInterceptors", "io.grpc:grpc-bom");
  }

  @Test
  void connectTimeout_isNotReportedAsARefusedConnection() {
    assertThat(translate("etcd", Status.UNAVAILABLE.withCause(new ConnectTimeoutException())))
        .hasMessageContaining("option connectTimeout");
  }
}
