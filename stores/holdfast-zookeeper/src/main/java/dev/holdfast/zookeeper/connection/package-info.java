/** Address options, authenticated sessions, TLS and diagnostics for ZooKeeper. Not API. */
@NullMarked
package dev.holdfast.zookeeper.connection;

import org.jspecify.annotations.NullMarked;
