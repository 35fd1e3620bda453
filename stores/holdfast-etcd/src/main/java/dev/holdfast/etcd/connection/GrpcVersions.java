package dev.holdfast.etcd.connection;

import dev.holdfast.StoreRefusedException;
import java.lang.System.Logger;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Explains gRPC jars of different versions. Maven chooses each jar's version separately, but the
 * jars use each other's internals. Thread-safe.
 */
final class GrpcVersions {

  private static final Logger LOGGER = System.getLogger(GrpcVersions.class.getName());

  private static final String REMEDY =
      "To give all gRPC jars one version, 1.60 or newer, import io.grpc:grpc-bom";

  /** The jars that must match, with a class of each. */
  private static final Map<String, String> JARS =
      Map.of(
          "grpc-api", "io.grpc.Status",
          "grpc-core", "io.grpc.internal.DnsNameResolverProvider",
          "grpc-inprocess", "io.grpc.inprocess.InProcessChannelBuilder",
          "grpc-netty", "io.grpc.netty.NettyChannelBuilder",
          "grpc-netty-shaded", "io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder",
          "grpc-okhttp", "io.grpc.okhttp.OkHttpChannelBuilder");

  private static final AtomicBoolean CHECKED = new AtomicBoolean();

  private GrpcVersions() {}

  /** Warns once, because a mix can spare the locks and break another library without any advice. */
  static void warnIfMixed() {
    if (!CHECKED.getAndSet(true)) {
      describeMix().ifPresent(mix -> LOGGER.log(Logger.Level.WARNING, "{0}", mix));
    }
  }

  /** Describes the versions if they differ. Merged jars and named modules do not reveal them. */
  private static Optional<String> describeMix() {
    Map<String, String> versions = new TreeMap<>();
    JARS.forEach((jar, type) -> versionOf(type).ifPresent(version -> versions.put(jar, version)));
    return Set.copyOf(versions.values()).size() < 2
        ? Optional.empty()
        : Optional.of(
            "The gRPC jars have different versions, which can break the etcd store and other users of gRPC: %s. %s"
                .formatted(versions, REMEDY));
  }

  private static Optional<String> versionOf(String type) {
    ClassLoader loader = GrpcVersions.class.getClassLoader();
    try {
      return Optional.ofNullable(
          Class.forName(type, false, loader).getPackage().getImplementationVersion());
    } catch (ClassNotFoundException | LinkageError absent) {
      return Optional.empty();
    }
  }

  /** Adds the remedy to the report of a missing or incompatible class, if that is one of gRPC's. */
  static StoreRefusedException withRemedy(
      StoreRefusedException report, String lockName, String address) {
    return String.valueOf(report.getCause()).replace('/', '.').contains("io.grpc.")
        ? new StoreRefusedException(
            report.getMessage() + ". " + REMEDY, lockName, address, report.getCause())
        : report;
  }
}
