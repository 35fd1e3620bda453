/** The CLI's output: exit codes, notices and log messages. */
@NullMarked
package dev.holdfast.cli.report;

import org.jspecify.annotations.NullMarked;
