package dev.holdfast.store.support;

import java.util.List;

/** Names a multi-lock after its members, in a length that suits messages, logs and traces. */
public final class MemberNames {

  /** Programs may rely on the complete list up to this size, the limit of earlier releases. */
  public static final int COMPLETE_MAX = 128;

  private static final int SHOWN = 3;

  private MemberNames() {}

  /** Returns {@code a, b}, or for a long list {@code a, b, c and 997 others}. */
  public static String join(List<String> names) {
    return names.size() <= COMPLETE_MAX
        ? String.join(", ", names)
        : String.join(", ", names.subList(0, SHOWN)) + " and " + (names.size() - SHOWN) + " others";
  }
}
