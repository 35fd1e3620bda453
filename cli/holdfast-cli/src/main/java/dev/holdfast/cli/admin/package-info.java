/**
 * The administrative subcommands ({@code ls}, {@code show}, {@code release}, {@code doctor}) and
 * their output.
 */
@NullMarked
package dev.holdfast.cli.admin;

import org.jspecify.annotations.NullMarked;
