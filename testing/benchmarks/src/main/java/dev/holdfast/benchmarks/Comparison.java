package dev.holdfast.benchmarks;

import dev.holdfast.benchmarks.contestant.ContestantKind;
import java.util.OptionalDouble;

/**
 * A reported ratio: Holdfast's acquire-release cycles per second divided by those of a peer, that
 * is, another lock library.
 *
 * @param target the lowest ratio that we aim for, if any
 */
public record Comparison(ContestantKind holdfast, ContestantKind peer, OptionalDouble target) {

  static Comparison versus(ContestantKind peer) {
    return new Comparison(ContestantKind.HOLDFAST, peer, OptionalDouble.empty());
  }

  static Comparison versus(ContestantKind peer, double target) {
    return new Comparison(ContestantKind.HOLDFAST, peer, OptionalDouble.of(target));
  }

  Comparison using(ContestantKind variant) {
    return new Comparison(variant, peer, target);
  }
}
