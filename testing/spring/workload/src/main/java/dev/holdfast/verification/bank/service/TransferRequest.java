package dev.holdfast.verification.bank.service;

/** The parameters of {@code POST /transfers}. The client chooses the id. */
public record TransferRequest(long id, long payer, long payee, long amount, Breakpoint breakpoint) {

  /** The account that is locked first, so that transfers cannot deadlock. */
  public long lowerAccount() {
    return Math.min(payer, payee);
  }

  /** The account that is locked second. */
  public long higherAccount() {
    return Math.max(payer, payee);
  }
}
