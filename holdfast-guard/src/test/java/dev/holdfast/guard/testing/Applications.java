package dev.holdfast.guard.testing;

import dev.holdfast.guard.testing.Cluster.Target;
import java.util.List;

/** What runs a module's generated programs. */
public interface Applications {

  /** Starts the application whose data source is the wrapper. */
  AbstractBank start(Site site, Wrapper wrapper);

  /** Starts another one on an ordinary pool, which can take a lock without its holder knowing. */
  AbstractBank startRival(Site site, Target target);

  /** Whether this module runs the program with that number. */
  boolean runs(Case subject, int program);

  /**
   * The paths of the programs, or whole cases, that fail in CI although they hold their lock. Each
   * is refused, or meets one of the {@link Limits}.
   */
  List<String> refusedInCi();

  default List<Integer> programs(Case subject) {
    return subject.programs().stream().filter(it -> runs(subject, it)).toList();
  }
}
