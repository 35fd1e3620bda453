package dev.holdfast.jdbc.promotion;

/**
 * A server that the client has checked for a promotion.
 *
 * @param server its number, which every read reports and every write requires
 * @param lineage a number that a promotion changes, but a restart does not
 * @param record the id of the latest row that has recorded the lineage; empty for none
 * @param pauseEnd until when it grants nothing, in microseconds on its clock; 0 for no pause
 */
public record Primary(long server, long lineage, String record, long pauseEnd) {

  /** No server has this number. */
  static final Primary UNCHECKED = new Primary(-1, -1, "", 0);

  public boolean isPausedAt(long now) {
    return now < pauseEnd;
  }
}
