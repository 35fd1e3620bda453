/** Tests that calls and leases survive slow links, stalls, drops and refused ports. */
package dev.holdfast.verification.network;
