package dev.holdfast.testing.proxy;

/**
 * The state of a connection after one of its messages was dropped. It cannot continue normally: TCP
 * never loses one message and delivers the next, and a client would match later replies to the
 * wrong requests.
 */
public enum AfterDrop {

  /** The connection stays open but delivers nothing more in that direction, as with a dead peer. */
  SILENCE,

  /** The connection is closed immediately at both ends. */
  CUT
}
