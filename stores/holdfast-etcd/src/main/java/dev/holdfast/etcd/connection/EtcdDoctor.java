package dev.holdfast.etcd.connection;

import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import dev.holdfast.etcd.wire.Membership;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.spi.Probes;
import dev.holdfast.spi.StoreCheck;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.support.Futures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/**
 * Runs the health checks of {@code LockClient.diagnose}: for each cluster member in the store
 * address, and for the cluster as a whole. Each instance is used once. Runs on the network,
 * resolver and timer threads.
 */
final class EtcdDoctor {

  private final EtcdOptions options;
  private final StoreContext context;
  private final EtcdErrors errors;
  private final Members members;
  private final Set<Membership> memberships = ConcurrentHashMap.newKeySet();
  private final Map<Member, RpcClient> healthyMembers = new ConcurrentHashMap<>();
  private volatile boolean anyMemberLacksProbeKey;

  EtcdDoctor(EtcdOptions options, StoreContext context, EtcdErrors errors, Members members) {
    this.options = options;
    this.context = context;
    this.errors = errors;
    this.members = members;
  }

  CompletionStage<List<StoreFinding>> run(String readableKey, Duration ttl, WatchProbe watchProbe) {
    return Probes.all(
            members.all().stream().map(member -> check(member, readableKey, ttl)).toList())
        .thenCompose(findings ->
            findings.stream().allMatch(finding -> finding.status() == Status.FAILED)
                ? CompletableFuture.completedFuture(findings)
                : watchProbe
                    .run(this::readFromAllMembers)
                    .thenApply(watchFinding ->
                        Stream.concat(
                                findings.stream(), Stream.of(checkReplication(), watchFinding))
                            .toList()));
  }

  private CompletionStage<List<StoreFinding>> check(
      Member member, String readableKey, Duration ttl) {
    // Logs in separately, because the client's shared login could be stuck at a member that is
    // down.
    Login login = new Login(options, context, errors);
    RpcClient memberClient = new RpcClient(options, context, members, login);
    // Needs no synchronization, because the stages run sequentially.
    List<StoreFinding> findings = new ArrayList<>();
    return emptyIfPermissionDenied(memberClient.callMember(member, Rpcs.status()))
        .thenCompose(status ->
            fetchMetrics(member).thenApply(page -> MemberCheck.of(member.name(), status, page)))
        .thenAccept(findings::addAll)
        .thenCompose(done ->
            ProxyCheck.refuseProxy(
                memberClient, member, readableKey, memberClient.attemptTimeoutNanos()))
        .thenCompose(
            done -> emptyIfPermissionDenied(memberClient.callMember(member, Rpcs.members())))
        .thenAccept(membership -> membership.ifPresent(memberships::add))
        .thenCompose(done ->
            Probes.latency(
                member.name(),
                () -> memberClient.callMember(member, Rpcs.read(Op.getMetadata(readableKey))),
                context.time(),
                ttl,
                Duration.ofNanos(memberClient.attemptTimeoutNanos())))
        .handle((latency, failure) -> {
          if (failure == null) {
            healthyMembers.put(member, memberClient);
          }
          if (login.wasIgnored()) {
            findings.add(
                new StoreCheck("login", member.name())
                    .problem(
                        StoreFinding.Status.WARNING,
                        "authentication is disabled",
                        "The password and the permissions were not checked.",
                        "Run this check again after 'etcdctl auth enable'."));
          }
          findings.add(
              failure == null
                  ? latency
                  : new StoreCheck("connection", member.name())
                      .unusable(errors.forMember(member).translateInitialCall(failure)));
          return findings;
        });
  }

  private static <T> CompletionStage<Optional<T>> emptyIfPermissionDenied(CompletionStage<T> call) {
    return call.thenApply(Optional::of)
        .exceptionallyCompose(failure ->
            CallFailedException.isPermissionDenied(failure)
                ? CompletableFuture.completedFuture(Optional.empty())
                : CompletableFuture.failedFuture(failure));
  }

  private CompletionStage<MetricsPage> fetchMetrics(Member member) {
    return Futures.within(
            CompletableFuture.supplyAsync(
                () -> MetricsPage.fetch(member.name(), options, context.tls()),
                members.blockingExecutor()),
            context.scheduler(),
            options.connectTimeout().toNanos(),
            TimeoutException::new)
        .exceptionally(failure -> MetricsPage.UNAVAILABLE);
  }

  /**
   * Checks that every healthy member has the key that the watch probe just wrote. Comparing cluster
   * ids is not enough: unrelated servers that were started with identical flags have the same id.
   */
  private CompletionStage<Void> readFromAllMembers(String key) {
    List<CompletableFuture<Void>> reads = new ArrayList<>();
    healthyMembers.forEach((member, memberClient) ->
        reads.add(
            memberClient
                .callMember(member, Rpcs.read(Op.getMetadata(key)))
                .thenAccept(response -> {
                  if (response.results().get(0).keys().isEmpty()) {
                    anyMemberLacksProbeKey = true;
                  }
                })));
    return CompletableFuture.allOf(reads.toArray(CompletableFuture<?>[]::new));
  }

  private StoreFinding checkReplication() {
    StoreCheck check = new StoreCheck("replication", "");
    long clusters = memberships.stream().map(Membership::cluster).distinct().count();
    if (clusters > 1 || anyMemberLacksProbeKey) {
      return check.problem(
          Status.UNSAFE,
          "the address names members of different clusters",
          "Each cluster can grant the same lock.",
          "Name the members of one cluster only.");
    }
    String consequence = "With fewer than three members, the failure of one stops all locks.";
    if (clusters == 0) {
      return check.problem(
          Status.UNKNOWN,
          "the member list is not available",
          consequence,
          "Run 'etcdctl member list'.");
    }
    int voters = memberships.iterator().next().voters();
    String detail = "voting members: " + voters;
    if (voters < 3) {
      return check.problem(Status.WARNING, detail, consequence, "Run three or five members.");
    }
    return members.size() < voters
        ? check.problem(
            Status.WARNING,
            detail + ", in the address: " + members.size(),
            "The other members were not checked, and calls are not retried at them.",
            "List every member in the address.")
        : check.ok(detail);
  }
}
