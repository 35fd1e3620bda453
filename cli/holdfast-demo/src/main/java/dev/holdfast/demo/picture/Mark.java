package dev.holdfast.demo.picture;

/**
 * Something that happens at once.
 *
 * @param kind what
 * @param at when, in seconds
 * @param label what is written beside it
 */
record Mark(Kind kind, double at, String label) {

  enum Kind {
    WRITE('W'),
    /** A write over another that the writer did not know of. */
    STALE_WRITE('D'),
    WRITE_REJECTED('R'),
    LOST('L'),
    NOT_GRANTED('N'),
    CLEARED('C'),
    KILLED('X'),
    PROMOTED('P');

    private final char letter;

    Kind(char letter) {
      this.letter = letter;
    }

    /** For the terminal. */
    char letter() {
      return letter;
    }
  }
}
