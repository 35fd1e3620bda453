package dev.holdfast.verification.chaos;

import dev.holdfast.verification.chaos.worker.Breakpoint.Place;
import dev.holdfast.verification.chaos.worker.GuardedCounter;
import dev.holdfast.verification.chaos.worker.WorkerOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/** Draws faults and drives them to their end. For one thread, which keeps calling {@link #tick}. */
final class Mischiefs {

  /** Leases between two blocking faults, so that these cannot crowd out the work. */
  private static final int CALM_LEASES = 20;

  /** A fault in progress; {@code aimed} if it uses the worker's breakpoint. */
  private record Active(Draw draw, boolean aimed, Fault fault) {}

  private final List<Post> posts;
  private final Servers servers;
  private final GuardedCounter counter;
  private final Duration ttl;
  private final List<String> locks;
  private final Random random;
  private final Set<Mischief> possible = Mischief.common();
  private final List<Mischief> lots = new ArrayList<>();
  private final List<Active> active = new ArrayList<>();
  private final Set<String> killed = new HashSet<>();
  private final Map<Mischief, Long> done = new EnumMap<>(Mischief.class);
  private final List<String> timeline = new ArrayList<>();
  private long calmUntilNanos = System.nanoTime();
  private long calmUntilLeases;

  Mischiefs(List<Post> posts, Servers servers, GuardedCounter counter, ChaosOptions options) {
    this.posts = posts;
    this.servers = servers;
    this.counter = counter;
    this.ttl = options.ttl();
    this.locks = WorkerOptions.lockNames(options.names());
    this.random = new Random(options.seed());
    possible.addAll(servers.faults());
    possible.removeIf(mischief -> !options.injects(mischief));
    possible.forEach(mischief -> done.put(mischief, 0L));
    refill();
    // The required faults come first, so that a short run needs little overtime.
    List<Mischief> required = new ArrayList<>(missing());
    Collections.shuffle(required, random);
    lots.addAll(0, required);
  }

  /** Names of the processes that were killed. */
  Set<String> killed() {
    return killed;
  }

  /** How often each possible fault was completed; misses do not count. */
  Map<Mischief, Long> done() {
    return done;
  }

  /** When each fault began and ended, on the clock of the workers' logs. */
  List<String> timeline() {
    return timeline;
  }

  /** The required faults that have not been completed yet. */
  List<Mischief> missing() {
    return possible.stream()
        .filter(mischief -> mischief.required() && done.getOrDefault(mischief, 0L) == 0)
        .toList();
  }

  boolean isIdle() {
    return active.isEmpty();
  }

  /** Advances the faults in progress. */
  void tick() {
    for (Active one : List.copyOf(active)) {
      if (one.fault().advance()) {
        active.remove(one);
        note(one.fault().missed() ? "missed" : "end", one.draw());
        done.merge(one.draw().mischief(), one.fault().missed() ? 0L : 1L, Long::sum);
        if (one.draw().mischief().blocking()) {
          calmUntilNanos = System.nanoTime() + (missing().isEmpty() ? ttl.toNanos() : 0);
          calmUntilLeases = leases() + CALM_LEASES;
        }
      }
    }
  }

  /** Begins the first fault in the shuffled lots that is possible now. */
  void next() {
    beginOneOf(lots).ifPresentOrElse(lots::remove, this::refillIfStuck);
  }

  /** Begins a required fault that is neither completed nor in progress. */
  void nextMissing() {
    List<Mischief> wanted = new ArrayList<>(missing());
    active.forEach(one -> wanted.remove(one.draw().mischief()));
    beginOneOf(wanted);
  }

  private void refillIfStuck() {
    if (lots.stream().allMatch(mischief -> mischief.required() || mischief.ofServers())) {
      refill();
    }
  }

  /** Adds the kinds that have run out; those that wait for their turn do not pile up. */
  private void refill() {
    List<Mischief> more = new ArrayList<>(Mischief.lots(possible));
    more.removeAll(lots);
    Collections.shuffle(more, random);
    lots.addAll(more);
  }

  private Optional<Mischief> beginOneOf(List<Mischief> candidates) {
    // Usually a free worker; sometimes any, so that a paused or partitioned one is killed too.
    List<Post> free = posts.stream().filter(this::isFree).toList();
    List<Post> choice = free.size() <= posts.size() / 2 || random.nextInt(4) == 0 ? posts : free;
    Post post = choice.get(random.nextInt(choice.size()));
    String lock = locks.get(random.nextInt(locks.size()));
    Duration time = Duration.ofNanos(random.nextLong(ttl.toNanos() / 2));
    for (Mischief mischief : candidates.stream().distinct().toList()) {
      if (isPossibleNow(mischief, post)) {
        // Topology changes alternate between a held lease and ongoing handoffs.
        boolean underLease = done.getOrDefault(mischief, 0L) % 2 == 0 && mayAimAt(post);
        begin(new Draw(mischief, post, lock, time, random), underLease);
        return Optional.of(mischief);
      }
    }
    return Optional.empty();
  }

  private boolean isPossibleNow(Mischief mischief, Post post) {
    if (mischief.blocking() && !mayBlock()) {
      return false;
    }
    if (mischief.ofServers()) {
      boolean busy = active.stream().anyMatch(one -> one.draw().mischief().ofServers());
      return (!busy || servers.faultsMayOverlap()) && Fault.holds(servers::isHealthy);
    }
    return switch (mischief) {
      // One JVM starts at a time, or a busy machine would do little else.
      case KILL ->
          posts.stream().allMatch(Post::isWarm) && occupying(post).noneMatch(Active::aimed);
      case TERM, AIMED_PAUSE -> mayAimAt(post);
      default -> isFree(post);
    };
  }

  private Stream<Active> occupying(Post post) {
    return active.stream()
        .filter(one -> one.draw().post() == post)
        .filter(one -> one.aimed() || !one.draw().mischief().ofServers());
  }

  private boolean isFree(Post post) {
    return occupying(post).findAny().isEmpty() && post.printed("ready");
  }

  private boolean mayAimAt(Post post) {
    return isFree(post) && post.isWarm();
  }

  private boolean mayBlock() {
    return active.stream().noneMatch(one -> one.draw().mischief().blocking())
        && System.nanoTime() - calmUntilNanos >= 0
        && leases() >= calmUntilLeases;
  }

  private long leases() {
    return posts.stream().mapToLong(post -> post.counted().leases()).sum();
  }

  private void begin(Draw draw, boolean underLease) {
    note("begin", draw);
    Mischief mischief = draw.mischief();
    Post post = draw.post();
    Fault fault = new Fault();
    boolean aimed =
        mischief == Mischief.TERM
            || mischief == Mischief.AIMED_PAUSE
            || (mischief.changesTopology() && underLease);
    if (aimed) {
      Place place = mischief == Mischief.AIMED_PAUSE ? Place.BEFORE_WRITE : Place.WORKING;
      fault
          .orMiss(ttl.multipliedBy(2), post.breakAt(place, draw.lock(), mischief))
          .cleanup(post::clearBreakpoint);
    }
    switch (mischief) {
      case KILL -> killed.add(post.replace());
      case TERM -> terminate(draw, fault);
      case AIMED_PAUSE -> pauseUntilOvertaken(draw, fault);
      case LONG_PAUSE ->
          fault.lasting(ttl.plus(draw.time().multipliedBy(2)), post::pause, post::resume);
      case SHORT_PAUSE -> fault.lasting(draw.time(), post::pause, post::resume);
      default -> {
        if (mischief.ofServers()) {
          servers.plan(draw, fault);
          // The holder works on while its rivals reach the new primary.
          fault.delay(aimed ? ttl.dividedBy(2) : Duration.ZERO);
        } else {
          NetworkFaults.begin(draw, fault);
        }
      }
    }
    active.add(new Active(draw, aimed, fault));
  }

  /** The work sometimes outlasts a TTL, so the lease must be renewed during the shutdown. */
  private void terminate(Draw draw, Fault fault) {
    Post post = draw.post();
    fault
        .run(post::terminate)
        .await(post.name() + " to receive SIGTERM", () -> post.printed("terminating"))
        .delay(ttl.dividedBy(4).plus(draw.time().multipliedBy(2)))
        .run(post::clearBreakpoint)
        .await(post.name() + " to exit after SIGTERM", post::hasExited)
        .run(post::replaceTerminated);
  }

  /** Once another holder has written, accepting the pending write would lose an update. */
  private void pauseUntilOvertaken(Draw draw, Fault fault) {
    AtomicLong before = new AtomicLong();
    fault
        .run(draw.post()::pause)
        .run(() -> before.set(counter.accepted(draw.lock())))
        .orMiss(ttl.multipliedBy(5), () -> counter.accepted(draw.lock()) > before.get())
        .cleanup(draw.post()::resume);
  }

  private void note(String event, Draw draw) {
    timeline.add(
        "%d %s %s %s %s"
            .formatted(System.nanoTime(), event, draw.mischief(), draw.post().name(), draw.lock()));
  }
}
