package dev.holdfast.redis.layout;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.charset.Charset;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The charset in which a name is hashed to its Cluster shard. Clients that use different charsets
 * do not exclude each other. The standard is UTF-8, but older Holdfast versions use their JVM's
 * default charset, so the operator must choose if that default is not UTF-8. Immutable.
 */
public final class ShardCharset {

  private static final String PROPERTY = "holdfast.shardCharset";

  private final Charset charset;
  private final boolean ambiguous;

  ShardCharset(Charset platformDefault, @Nullable String configured) {
    try {
      this.charset = configured == null ? platformDefault : Charset.forName(configured.strip());
    } catch (IllegalArgumentException unknown) {
      throw new IllegalArgumentException(
          "-D" + PROPERTY + "=" + configured + " is not a charset, such as UTF-8", unknown);
    }
    this.ambiguous = configured == null && !platformDefault.equals(UTF_8);
  }

  public static ShardCharset ofThisJvm() {
    return new ShardCharset(Charset.defaultCharset(), System.getProperty(PROPERTY));
  }

  /**
   * Returns the shard of a name.
   *
   * @throws IllegalArgumentException if other clients may map the name to a different shard
   */
  public int shardOf(String name, int shards) {
    if (shards > 1 && ambiguous && !Arrays.equals(name.getBytes(charset), name.getBytes(UTF_8))) {
      throw new IllegalArgumentException(
          ("A name that is not ASCII has no unique Redis Cluster shard in a JVM whose default"
                  + " charset is %1$s. Start Java with -D%2$s=UTF-8, or with -D%2$s=%1$s to share"
                  + " such names with older Holdfast clients that run in that charset.")
              .formatted(charset, PROPERTY));
    }
    return ShardKeys.shardOf(name, shards, charset);
  }
}
