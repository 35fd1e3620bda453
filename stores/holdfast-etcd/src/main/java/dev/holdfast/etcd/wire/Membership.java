package dev.holdfast.etcd.wire;

/**
 * The response to {@code Cluster/MemberList}.
 *
 * @param cluster the cluster's id
 * @param voters the number of voting members, which excludes learners (non-voting replicas)
 */
public record Membership(long cluster, int voters) {

  static Membership parse(ProtoReader in) {
    // Field 1 is the header, whose field 1 is cluster_id. Field 2 is a member, whose field 5 is
    // isLearner.
    long cluster = 0;
    int voters = 0;
    while (in.next()) {
      if (in.field() == 1) {
        cluster = Rpcs.numberOf(in.message(), 1);
      } else if (in.field() == 2 && Rpcs.numberOf(in.message(), 5) == 0) {
        voters++;
      }
    }
    return new Membership(cluster, voters);
  }
}
