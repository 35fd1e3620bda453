package dev.holdfast.etcd.wire;

/**
 * A key as it is stored.
 *
 * @param key the key
 * @param value its value; empty when only keys were asked for
 * @param createRevision the revision of the whole store at which it was created
 * @param modRevision the revision at which it was written last
 * @param lease the lease that it hangs on; 0 if none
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
