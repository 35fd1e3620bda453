package dev.holdfast.spring.partition;

import dev.holdfast.LockClient;
import dev.holdfast.Partitions;
import dev.holdfast.spring.shutdown.GuardedCalls;
import java.util.Collection;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.SmartApplicationListener;

/**
 * Keeps the template's members in their groups while the application is ready and its context runs.
 * It stops in Spring's first phase, without waiting. {@link GuardedCalls} then waits for the
 * workers as for any other call, so that all drain concurrently, within one timeout.
 *
 * <p>Thread-safe: a member is added before the flags are read, and they are written before the
 * members are visited. This class loads without Spring Boot.
 */
public final class PartitionMembers
    implements SmartLifecycle, SmartApplicationListener, DisposableBean {

  private static final String READY_EVENT =
      "org.springframework.boot.context.event.ApplicationReadyEvent";

  /** Only {@code SpringApplication} registers this singleton, and only it reports readiness. */
  private static final String APPLICATION_ARGUMENTS = "springApplicationArguments";

  private final ConfigurableApplicationContext context;
  final GuardedCalls calls;

  /** Those that have not ended, oldest first. */
  private final Collection<ManagedMember> members = new ConcurrentLinkedQueue<>();

  private volatile boolean ready;
  private volatile boolean running;
  private volatile @Nullable Thread stoppedBy;

  // Guarded by this object's monitor.
  private @Nullable LockClient privateClient;

  /** Accepts members immediately, without waiting for {@link #start}. */
  public PartitionMembers(ConfigurableApplicationContext context, GuardedCalls calls) {
    this.context = context;
    this.calls = calls;
  }

  public Partitions add(ManagedMember member) {
    members.add(member);
    var _ = member.ended.thenRun(() -> members.remove(member));
    member.joinIfDue();
    return member;
  }

  boolean admitsWork() {
    return ready && running;
  }

  /** Whether the calling thread has stopped the context, and so has waited for the workers. */
  boolean hasAwaitedWorkers() {
    return Thread.currentThread().equals(stoppedBy) && !calls.isRunning();
  }

  /** A client whose store no other client has, for an application that has disabled Holdfast. */
  public synchronized LockClient privateClient() {
    if (privateClient == null) {
      String store = "memory://disabled-" + UUID.randomUUID();
      privateClient = LockClient.builder(store).shutdownHook(false).connect();
    }
    return privateClient;
  }

  @Override
  public boolean supportsEventType(Class<? extends ApplicationEvent> type) {
    return ContextRefreshedEvent.class.isAssignableFrom(type) || type.getName().equals(READY_EVENT);
  }

  /** A failure to join must reach the thread that starts the application. */
  @Override
  public boolean supportsAsyncExecution() {
    return false;
  }

  /** Also receives the events of child contexts, which can be ready before this one. */
  @Override
  public void onApplicationEvent(ApplicationEvent event) {
    boolean isOwnReadiness =
        event instanceof ContextRefreshedEvent refreshed
            ? context.equals(refreshed.getApplicationContext())
                && !context.getBeanFactory().containsSingleton(APPLICATION_ARGUMENTS)
            : context.equals(((ApplicationReadyEvent) event).getApplicationContext());
    if (isOwnReadiness) {
      ready = true;
      members.forEach(ManagedMember::joinIfDue);
    }
  }

  @Override
  public void start() {
    stoppedBy = null;
    running = true;
    members.forEach(ManagedMember::joinIfDue);
  }

  @Override
  public void stop() {
    stoppedBy = Thread.currentThread();
    running = false;
    members.forEach(ManagedMember::stop);
  }

  @Override
  public boolean isRunning() {
    return running;
  }

  /** After a failed refresh, Spring may call this without {@link #stop}. */
  @Override
  public void destroy() {
    running = false;
    members.forEach(ManagedMember::abandon);
    synchronized (this) {
      if (privateClient != null) {
        privateClient.shutdown(calls.timeoutLeft());
      }
    }
  }
}
