package dev.holdfast.demo.picture;

/**
 * A state that lasts for an interval of the timeline.
 *
 * @param kind the state
 * @param from the start, in seconds
 * @param to the end, in seconds
 * @param label the text inside the bar
 */
record Bar(Kind kind, double from, double to, String label) {

  enum Kind {
    /** A worker waits for the lock. */
    WAITING,
    /** A worker assumes that it holds the lock, whatever the store records. */
    ASSUMED_HELD,
    /** A worker's process is paused. */
    PAUSED,
    /** The store records the labelled worker as the holder. */
    HOLDER
  }

  boolean covers(double time) {
    return from <= time && time < to;
  }
}
