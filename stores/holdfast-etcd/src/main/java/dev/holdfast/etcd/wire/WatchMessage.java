package dev.holdfast.etcd.wire;

import java.util.ArrayList;
import java.util.List;

/**
 * A server message on the watch stream: etcd's {@code WatchResponse}. Also encodes the client's
 * requests on that stream.
 *
 * @param watchId the id of the watch that the message belongs to; negative if none
 * @param revision the store revision
 * @param created whether this responds to the creation of the watch
 * @param canceled whether the watch was canceled or refused; a disconnect is not reported this way
 * @param reason the reason for the cancellation; may be empty
 * @param events the key changes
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
   * @param deleted true for a deletion, false for a write
   * @param key the key; after a deletion, only its name and the revision of the deletion are set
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

  /** Encodes a request to watch a range from the current revision, under a client-chosen id. */
  public static byte[] create(long watchId, KeyRange range) {
    return createRequest(watchId, range).toBytes();
  }

  static ProtoWriter createRequest(long watchId, KeyRange range) {
    ProtoWriter create =
        new ProtoWriter().text(1, range.first()).text(2, range.end()).number(7, watchId);
    return new ProtoWriter().message(1, create);
  }

  /** Encodes a request to cancel a watch. */
  public static byte[] cancel(long watchId) {
    return new ProtoWriter().message(2, new ProtoWriter().number(1, watchId)).toBytes();
  }

  /** Encodes a progress request, which serves as a heartbeat. */
  public static byte[] progress() {
    return new ProtoWriter().message(3, new ProtoWriter()).toBytes();
  }

  /**
   * Parses a message.
   *
   * @throws IllegalStateException if it is malformed
   */
  public static WatchMessage parse(byte[] bytes) {
    return read(new ProtoReader(bytes));
  }

  static WatchMessage read(ProtoReader in) {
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
