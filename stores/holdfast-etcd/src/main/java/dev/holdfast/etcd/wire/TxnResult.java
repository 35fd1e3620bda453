package dev.holdfast.etcd.wire;

import java.util.ArrayList;
import java.util.List;

/**
 * The answer to a transaction.
 *
 * @param succeeded whether its conditions held
 * @param revision the revision of the store at which it was carried out; that of its writes
 * @param results what the steps have found, in their order
 */
public record TxnResult(boolean succeeded, long revision, List<OpResult> results) {

  static TxnResult parse(ProtoReader in) {
    boolean succeeded = false;
    long revision = 0;
    List<OpResult> results = new ArrayList<>();
    while (in.next()) {
      switch (in.field()) {
        case 1 -> revision = Rpcs.revision(in.message());
        case 2 -> succeeded = in.flag();
        case 3 -> results.add(OpResult.parse(in.message()));
        default -> {}
      }
    }
    return new TxnResult(succeeded, revision, List.copyOf(results));
  }
}
