/** Compares the current code with the last release: public API, protocols and stored data. */
package dev.holdfast.verification.compat;
