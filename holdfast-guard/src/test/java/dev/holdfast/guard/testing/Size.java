package dev.holdfast.guard.testing;

import dev.holdfast.testing.Depth;

/** How many generated programs a run has. Each size includes the programs of the smaller ones. */
enum Size {
  CI(1, 6),
  FULL(2, 6),
  SEARCH(2, 20);

  final int wrappersPerFamily;

  /** Per wrapper. A quarter as many declare a transaction, and half as many use no annotation. */
  final int programs;

  Size(int wrappersPerFamily, int programs) {
    this.wrappersPerFamily = wrappersPerFamily;
    this.programs = programs;
  }

  /** A replay has the largest size, so that its path selects the same runs at any depth. */
  static Size current() {
    if (Depth.isSearch() || !Case.ONLY.isEmpty()) {
      return SEARCH;
    }
    return Depth.isFull() ? valueOf(System.getProperty("generated.size", "FULL")) : CI;
  }
}
