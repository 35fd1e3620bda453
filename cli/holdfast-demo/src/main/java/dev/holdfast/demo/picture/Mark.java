package dev.holdfast.demo.picture;

/**
 * An instantaneous event on the timeline.
 *
 * @param kind the event
 * @param time the time, in seconds
 * @param label the text beside the mark
 */
record Mark(Kind kind, double time, String label) {

  enum Kind {
    WRITE('W'),
    /** A write that overwrites an update that the writer has not read. */
    STALE_WRITE('D'),
    WRITE_REJECTED('R'),
    LOST('L'),
    RECLAIMED('K'),
    NOT_GRANTED('N'),
    DELETED_AFTER_RESTART('C'),
    KILLED('X'),
    PROMOTED('P');

    private final char letter;

    Kind(char letter) {
      this.letter = letter;
    }

    /** The symbol in the terminal picture. */
    char letter() {
      return letter;
    }
  }
}
