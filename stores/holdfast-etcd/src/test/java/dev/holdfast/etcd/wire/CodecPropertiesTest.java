package dev.holdfast.etcd.wire;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.google.protobuf.InvalidProtocolBufferException;
import io.etcd.jetcd.api.Compare.CompareTarget;
import io.etcd.jetcd.api.Event.EventType;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.TxnResponse;
import io.etcd.jetcd.api.WatchResponse;
import java.util.Arrays;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.Positive;

/** Compares our protobuf codec with the classes that protoc generated for jetcd. */
class CodecPropertiesTest {

  private static final Rpc<TxnResult> TXN = Rpcs.read(Op.get("k"));

  @Property(seed = "1")
  void transactionRequest_matchesGeneratedCodec(@ForAll("keys") KeyValue key)
      throws InvalidProtocolBufferException {
    var name = copyFromUtf8(key.key());
    TxnRequest.Builder expected = TxnRequest.newBuilder();
    expected
        .addCompareBuilder()
        .setKey(name)
        .setTarget(CompareTarget.CREATE)
        .setCreateRevision(key.createRevision());
    expected
        .addCompareBuilder()
        .setKey(name)
        .setTarget(CompareTarget.MOD)
        .setModRevision(key.modRevision());
    expected
        .addSuccessBuilder()
        .getRequestPutBuilder()
        .setKey(name)
        .setValue(copyFromUtf8(key.value()))
        .setLease(key.lease());
    expected.addFailureBuilder().getRequestRangeBuilder().setKey(name);
    expected.addFailureBuilder().getRequestDeleteRangeBuilder().setKey(name);

    Rpc<TxnResult> actual =
        Rpcs.txn(
            List.of(
                Compare.createdAt(key.key(), key.createRevision()),
                Compare.modifiedAt(key.key(), key.modRevision())),
            List.of(Op.put(key.key(), key.value(), key.lease())),
            List.of(Op.get(key.key()), Op.delete(key.key())));

    assertThat(TxnRequest.parseFrom(actual.request())).isEqualTo(expected.build());
  }

  @Property(seed = "2")
  void transactionResponse_matchesGeneratedCodec(
      @ForAll("keys") KeyValue key, @ForAll boolean succeeded, @ForAll long revision) {
    assertThat(TXN.parse(response(key, succeeded, revision).toByteArray()))
        .isEqualTo(new TxnResult(succeeded, revision, List.of(new OpResult(List.of(key), 1))));
  }

  @Property(seed = "3")
  void watchResponse_matchesGeneratedCodec(
      @ForAll("keys") KeyValue key, @ForAll boolean deleted, @ForAll long id) {
    WatchResponse.Builder response = WatchResponse.newBuilder().setWatchId(id);
    response
        .addEventsBuilder()
        .setType(deleted ? EventType.DELETE : EventType.PUT)
        .setKv(toJetcdKeyValue(key));

    WatchMessage actual = WatchMessage.parse(response.build().toByteArray());

    assertThat(actual.watchId()).isEqualTo(id);
    assertThat(actual.events()).containsExactly(new WatchMessage.Event(deleted, key));
  }

  @Property(seed = "4")
  void truncatedResponse_isRejected(
      @ForAll("keys") KeyValue key, @ForAll @Positive int truncationSeed) {
    TxnResponse response = response(key, true, 7);
    int missingBytes = 1 + truncationSeed % response.getResponses(0).getSerializedSize();
    byte[] bytes =
        Arrays.copyOf(response.toByteArray(), response.getSerializedSize() - missingBytes);

    assertThatIllegalStateException()
        .isThrownBy(() -> TXN.parse(bytes))
        .withMessageContaining("etcd");
  }

  @Provide
  Arbitrary<KeyValue> keys() {
    Arbitrary<String> text = Arbitraries.strings().ofMaxLength(100);
    Arbitrary<Long> number = Arbitraries.longs();
    return Combinators.combine(text, text, number, number, number).as(KeyValue::new);
  }

  private static TxnResponse response(KeyValue key, boolean succeeded, long revision) {
    TxnResponse.Builder response = TxnResponse.newBuilder().setSucceeded(succeeded);
    response.getHeaderBuilder().setClusterId(-1).setRevision(revision);
    response
        .addResponsesBuilder()
        .getResponseRangeBuilder()
        .addKvs(toJetcdKeyValue(key))
        .setCount(1);
    return response.build();
  }

  private static io.etcd.jetcd.api.KeyValue toJetcdKeyValue(KeyValue key) {
    return io.etcd.jetcd.api.KeyValue.newBuilder()
        .setKey(copyFromUtf8(key.key()))
        .setValue(copyFromUtf8(key.value()))
        .setCreateRevision(key.createRevision())
        .setModRevision(key.modRevision())
        .setVersion(3)
        .setLease(key.lease())
        .build();
  }
}
