package dev.holdfast.tck.fault;

/** The types of store calls, for injecting faults and counting. */
public enum CallType {
  /** {@code LockStore.connect}. */
  CONNECT,
  /** {@code LockStore.openSession}. */
  OPEN_SESSION,
  /** {@code LockStore.inspect} and {@code LockStore.permits}. */
  INSPECT,
  /** {@code LockStore.list}. */
  LIST,
  /** {@code LockStore.revoke}. */
  REVOKE,
  /** {@code StoreSession.renew}. */
  RENEW,
  /** {@code StoreSession.request}. */
  REQUEST,
  /** {@code StoreSession.requestTogether}. */
  REQUEST_TOGETHER,
  /** {@code StoreSession.release}. */
  RELEASE,
  /** {@code StoreSession.settle}, which starts a grant's fixed lease time. */
  START_LEASE_TIME,
  /** {@code StoreSession.holdAtLeast}, which sets a grant's minimum hold time. */
  SET_MINIMUM_HOLD,
  /** {@code StoreSession.shrink}, which releases part of a grant, such as some of its permits. */
  SHRINK,
  /** {@code StoreSession.changePermits}. */
  CHANGE_PERMITS,
  /** {@code StoreSession.latch}. */
  LATCH,
  /** {@code StoreSession.acknowledge}, which confirms that a revocation was received. */
  ACKNOWLEDGE,
  /** {@code StoreSession.close}. */
  CLOSE,
  /** {@code StoreSession.extendLeaseTime}. */
  EXTEND_LEASE_TIME
}
