package dev.holdfast.etcd.wire;

import java.util.ArrayList;
import java.util.List;

/**
 * What the server says on a stream of watches.
 *
 * @param watchId which watch it is about; negative if none
 * @param revision the revision of the store
 * @param created whether the watch begins
 * @param canceled whether it has ended, and not by its own connection
 * @param reason why it was canceled or refused; may be empty
 * @param events what has changed
 */
public record WatchMessage(
    long watchId,
    long revision,
    boolean created,
    boolean canceled,
    String reason,
    List<Event> events) {

  /**
   * A change of one key.
   *
   * @param deleted whether it was deleted; otherwise it was written
   * @param key the key; of a deleted one only its name and the revision of the deletion
   */
  public record Event(boolean deleted, KeyValue key) {

    private static Event parse(ProtoReader in) {
      boolean deleted = false;
      KeyValue key = new KeyValue("", "", 0, 0, 0);
      while (in.next()) {
        switch (in.field()) {
          case 1 -> deleted = in.number() == 1;
          case 2 -> key = KeyValue.parse(in.message());
          default -> {}
        }
      }
      return new Event(deleted, key);
    }
  }

  /** Asks to watch a range from now on, under a number that is chosen here. */
  public static byte[] create(long watchId, KeyRange range) {
    ProtoWriter create =
        new ProtoWriter().text(1, range.first()).text(2, range.end()).number(7, watchId);
    return new ProtoWriter().message(1, create).toBytes();
  }

  /** Asks to end a watch. */
  public static byte[] cancel(long watchId) {
    return new ProtoWriter().message(2, new ProtoWriter().number(1, watchId)).toBytes();
  }

  /** Asks for a sign of life. */
  public static byte[] progress() {
    return new ProtoWriter().message(3, new ProtoWriter()).toBytes();
  }

  /**
   * Reads a message.
   *
   * @throws IllegalStateException if it is malformed
   */
  public static WatchMessage parse(byte[] bytes) {
    ProtoReader in = new ProtoReader(bytes);
    long watchId = 0;
    long revision = 0;
    boolean created = false;
    boolean canceled = false;
    String reason = "";
    List<Event> events = new ArrayList<>();
    while (in.next()) {
      switch (in.field()) {
        case 1 -> revision = Rpcs.revision(in.message());
        case 2 -> watchId = in.number();
        case 3 -> created = in.flag();
        case 4 -> canceled = in.flag();
        case 6 -> reason = in.text();
        case 11 -> events.add(Event.parse(in.message()));
        default -> {}
      }
    }
    return new WatchMessage(watchId, revision, created, canceled, reason, List.copyOf(events));
  }
}
