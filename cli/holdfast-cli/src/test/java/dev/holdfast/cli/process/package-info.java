/** End-to-end tests of the CLI, with real processes, signals and servers. */
package dev.holdfast.cli.process;
