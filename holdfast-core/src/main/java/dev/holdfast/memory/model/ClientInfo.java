package dev.holdfast.memory.model;

import dev.holdfast.LockView.Party;

/**
 * A client's name, host and process id. With a thread name and a note, they form the {@link Party}
 * that identifies a holder or waiter.
 */
public record ClientInfo(String client, String host, long pid) {

  Party toParty(String thread, String note) {
    return new Party(client, host, pid, thread, note);
  }
}
