package dev.holdfast.spring.starter.setups;

/** Reads and writes account balances through one access library. */
interface Balances {
  long read(long id);

  void write(long id, long balance);
}
