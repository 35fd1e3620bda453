package dev.holdfast.embedded;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Locates the bundled redis-server executable for the current platform.
 *
 * <p>The first call unpacks it from the class path into the user's cache folder, {@code
 * $XDG_CACHE_HOME/holdfast} or {@code ~/.cache/holdfast}. Later calls, also from other processes,
 * only check that it exists. The subfolder's name contains the version and digest, so that a newer
 * library never runs an older server.
 *
 * <p>Safe for concurrent use by threads and processes.
 */
public final class RedisBinary {

  private RedisBinary() {}

  /**
   * Returns the path of a redis-server that runs on this machine. Blocks for some tens of
   * milliseconds if it has to be unpacked, and otherwise only for a file check.
   *
   * @return the absolute path of an executable file, which is never moved or deleted
   * @throws EmbeddedRedisException if there is no executable for this platform, if it does not run
   *     (a system library is missing), or if the cache folder is not writable
   */
  public static Path locate() {
    return locate(resource(), cacheFolder(System.getenv(), System.getProperty("user.home", "")));
  }

  /** As {@link #locate()}, but unpacks into the state folder if this user has no usable cache. */
  static Path locate(Path stateFolder) throws IOException {
    try {
      return locate();
    } catch (EmbeddedRedisException noCache) {
      // Restricts access to the owner, because an executable found there will be run.
      StateFolder.prepare(stateFolder);
      return locate(resource(), stateFolder.toAbsolutePath());
    }
  }

  private static BinaryResource resource() {
    return BinaryResource.forPlatform(System.getProperty("os.name"), System.getProperty("os.arch"));
  }

  static Path locate(BinaryResource resource, Path cache) {
    BinaryCache binaries = new BinaryCache(cache);
    try {
      return binaries.findOrUnpack(resource);
    } catch (IOException e) {
      throw new EmbeddedRedisException(
          ("The embedded Redis could not be unpacked into %s (%s). Set XDG_CACHE_HOME"
                  + " to a writable directory. Or: %s")
              .formatted(cache, e, BinaryResource.EXTERNAL_REDIS_HINT),
          e);
    }
  }

  /** As the XDG Base Directory Specification requires, a relative path is ignored. */
  static Path cacheFolder(Map<String, String> environment, String userHomeProperty) {
    @Nullable String xdg = environment.get("XDG_CACHE_HOME");
    if (xdg != null && Path.of(xdg).isAbsolute()) {
      return Path.of(xdg, "holdfast");
    }
    String base = StateFolder.homeDirectory(environment, userHomeProperty);
    if (base.isEmpty()) {
      throw new EmbeddedRedisException(
          "This user has no home directory to unpack the embedded Redis into. Set XDG_CACHE_HOME.",
          null);
    }
    return Path.of(base, ".cache", "holdfast").toAbsolutePath();
  }
}
