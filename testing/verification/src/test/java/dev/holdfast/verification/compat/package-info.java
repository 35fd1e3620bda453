/**
 * Checks that the current code is compatible with the released versions: public API, protocols and
 * stored data.
 */
package dev.holdfast.verification.compat;
