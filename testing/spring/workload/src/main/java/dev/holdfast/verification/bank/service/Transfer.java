package dev.holdfast.verification.bank.service;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;

/** The record of a transfer, written in the same transaction as the two balances. */
@Entity
@SuppressWarnings("UnusedVariable") // Hibernate reads the fields.
class Transfer {

  @Id private long id;
  private long payer;
  private long payee;
  private long amount;

  Transfer() {}

  Transfer(TransferRequest request) {
    id = request.id();
    payer = request.payer();
    payee = request.payee();
    amount = request.amount();
  }
}
