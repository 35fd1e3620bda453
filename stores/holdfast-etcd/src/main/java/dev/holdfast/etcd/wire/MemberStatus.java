package dev.holdfast.etcd.wire;

import java.util.ArrayList;
import java.util.List;

/**
 * The response to {@code Maintenance/Status}.
 *
 * @param version the member's release
 * @param size the size of its database in bytes
 * @param quota the limit of that size; 0 if not reported, as before 3.6
 * @param errors the active alarms, and a note if there is no leader
 */
public record MemberStatus(String version, long size, long quota, List<String> errors) {

  static MemberStatus parse(ProtoReader in) {
    String version = "";
    long size = 0;
    long quota = 0;
    List<String> errors = new ArrayList<>();
    while (in.next()) {
      switch (in.field()) {
        case 2 -> version = in.text();
        case 3 -> size = in.number();
        case 8 -> errors.add(in.text().strip());
        case 12 -> quota = in.number();
        default -> {}
      }
    }
    return new MemberStatus(version, size, quota, List.copyOf(errors));
  }
}
