package dev.holdfast.testing.proxy;

import java.util.Optional;

/** Hands replies and pushes on to the client, or drops them as a trap says. One thread. */
final class ReplySink implements PacketRelay.Sink {

  private final ProxyConnection connection;
  private final ProxyState state;
  private final ReplyCorrelator replies;
  private final SocketWriter client;

  /** A reply was lost: nothing behind it arrives either. */
  private boolean silent;

  ReplySink(
      ProxyConnection connection, ProxyState state, ReplyCorrelator replies, SocketWriter client) {
    this.connection = connection;
    this.state = state;
    this.replies = replies;
    this.client = client;
  }

  @Override
  public void accept(Packet packet) {
    switch (packet.kind()) {
      case END -> client.shutdownOutput();
      case REPLY -> forwardReply(packet);
      case PUSH -> forwardPush(packet);
      default -> client.write(packet.bytes());
    }
  }

  private void forwardReply(Packet packet) {
    state.traffic().countReply();
    Optional<ProxiedRequest> request = replies.correlate(packet.frame());
    if (silent || connection.isDiscarding()) {
      return;
    }
    Optional<FaultTrap> trap = request.flatMap(state.traps()::onReply);
    if (trap.isEmpty()) {
      client.write(state.rewriteReply(packet.bytes()));
      return;
    }
    silent = true;
    if (trap.get().after() == AfterDrop.CUT) {
      connection.cut(false);
    }
    trap.get().markTriggered();
  }

  /** A push stands for itself: without it, the stream is still in step. */
  private void forwardPush(Packet packet) {
    state.traffic().countPush();
    if (silent || connection.isDiscarding()) {
      return;
    }
    Optional<FaultTrap> trap = state.traps().onPush();
    if (trap.isEmpty()) {
      client.write(packet.bytes());
    } else {
      trap.get().markTriggered();
    }
  }
}
