package dev.holdfast.etcd.wire;

/**
 * A stored key with its value and metadata.
 *
 * @param key the key
 * @param value its value; empty for a keys-only read
 * @param createRevision the store revision at which it was created
 * @param modRevision the store revision of its last write
 * @param lease the lease that it is attached to; 0 if none
 */
public record KeyValue(
    String key, String value, long createRevision, long modRevision, long lease) {

  static KeyValue parse(ProtoReader in) {
    String key = "";
    String value = "";
    long created = 0;
    long modified = 0;
    long lease = 0;
    while (in.next()) {
      switch (in.field()) {
        case 1 -> key = in.text();
        case 2 -> created = in.number();
        case 3 -> modified = in.number();
        case 5 -> value = in.text();
        case 6 -> lease = in.number();
        default -> {}
      }
    }
    return new KeyValue(key, value, created, modified, lease);
  }
}
