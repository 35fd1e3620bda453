package dev.holdfast.engine;

import dev.holdfast.engine.session.EngineContext;
import java.time.Duration;
import java.util.List;

/**
 * The configuration and resources from which a client is assembled.
 *
 * @param sessionTtl the effective TTL, from the options or the address
 * @param closeActions close the timers and the callback pool that the client created
 */
record ClientComponents(
    EngineContext context,
    ClientOptions options,
    ReleaseOptions release,
    Duration sessionTtl,
    List<Runnable> closeActions) {

  void close() {
    closeActions.forEach(Runnable::run);
  }
}
