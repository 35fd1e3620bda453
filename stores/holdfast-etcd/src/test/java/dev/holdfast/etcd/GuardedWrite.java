package dev.holdfast.etcd;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.PutOption;
import java.util.concurrent.TimeUnit;

/** A jetcd write that is applied only while a lease is held. */
final class GuardedWrite {

  private static final long WAIT_SECONDS = 20;

  private GuardedWrite() {}

  /** Returns whether the write was applied. */
  static boolean to(Client jetcd, EtcdEntry entry, String key, String value) throws Exception {
    ByteSequence report = ByteSequence.from(key, UTF_8);
    ByteSequence content = ByteSequence.from(value, UTF_8);
    // docs/guards.md shows this transaction, and EtcdEntryTest checks that the two match.
    TxnResponse answer =
        jetcd
            .getKVClient()
            .txn()
            .If(
                new Cmp(
                    ByteSequence.from(entry.key(), UTF_8),
                    Cmp.Op.EQUAL,
                    CmpTarget.createRevision(entry.createRevision())))
            .Then(Op.put(report, content, PutOption.DEFAULT))
            .commit()
            .get(WAIT_SECONDS, TimeUnit.SECONDS);
    return answer.isSucceeded();
  }
}
