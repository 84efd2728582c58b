/**
 * The demo, which kills one of three nodes and verifies every file. With {@code --stay} it goes on with five nodes, which
 * the {@link Observatory} keeps busy.
 */
@NullMarked
package io.keplerfs.cli.demo;

import org.jspecify.annotations.NullMarked;
