/** Contract tests for the SPI: sessions, requests and grants, without the engine. */
@NullMarked
package dev.holdfast.tck.session;

import org.jspecify.annotations.NullMarked;
