package dev.holdfast.benchmarks;

/** What keeps the locks of a case. */
public enum BenchStore {

  /** One redis-server without persistence. */
  REDIS("Redis"),

  /** Five independent redis-servers without persistence. */
  REDLOCK("Redlock"),

  /** One etcd, which syncs each write to disk as it does in production. */
  ETCD("etcd");

  private final String title;

  BenchStore(String title) {
    this.title = title;
  }

  public String title() {
    return title;
  }
}
