package dev.holdfast.testing;

/**
 * The releases, oldest first, as in the table of docs/compatibility.md. Tests open the stored data
 * of each, and run the code of only the {@linkplain #last last}.
 */
public enum Release {
  V0_1("dfd9a7705b277ab1ec478b0661cb453a5c96c7d5"),
  V0_2("7b93e17bb7c485799d485cc9024f03fe32da02dd"),
  V0_3("cb0efd20a5a06491388f417b1f1d836334fe7825"),
  V0_4("cfa7271f6d31a6b955cd21455fb3d8188625ffb3"),
  V0_5("df5c95da46a2cf518e92cd2decb624c13faee4c0"),
  V0_6("eb901db857a545b4863fe2e9afe583cc5b182c7b"),
  V0_7("a367f31cce77162fd6746ad52fdfc072d1049f2b"),
  V0_8("e1460d24a118b36d46284094340236dff2778bb7"),
  V0_9("63e7e77231c90ddb027f6d57e47d7634895709f2"),
  ;

  private final String commit;

  Release(String commit) {
    this.commit = commit;
  }

  /** Returns the release whose clients must work beside today's. */
  public static Release last() {
    return values()[values().length - 1];
  }

  /** Returns the full hash of the released commit. */
  public String commit() {
    return commit;
  }

  /** Returns the number that the docs use, such as {@code 0.5}. */
  public String number() {
    return name().substring(1).replace('_', '.');
  }

  /** Returns whether this is the given release or a later one. */
  public boolean isAtLeast(Release other) {
    return compareTo(other) >= 0;
  }
}
