package dev.holdfast.zookeeper.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;

/**
 * A node as it was read.
 *
 * @param path its path
 * @param text its data
 * @param stat its metadata
 */
public record Node(String path, String text, Stat stat) {
  static Node of(String path, byte @Nullable [] data, Stat stat) {
    return new Node(path, data == null ? "" : new String(data, UTF_8), stat);
  }

  /** The version of its data. */
  public int version() {
    return stat.getVersion();
  }
}
