/**
 * A deterministic model of a store, without clocks, threads or network. Commands run one at a time,
 * each at a given moment. It is the reference for every other store. Not exported.
 */
@NullMarked
package dev.holdfast.memory.model;

import org.jspecify.annotations.NullMarked;
