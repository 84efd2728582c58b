/**
 * The demo, which kills one of three nodes and verifies every file. With {@code --stay} it goes on with five nodes, which
 * the {@link Observatory} keeps busy.
 *
 * <p>A node inside a JVM cannot be killed, so the demo runs one in a child process.
 */
@NullMarked
package io.keplerfs.cli.demo;

import org.jspecify.annotations.NullMarked;
