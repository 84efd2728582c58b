/**
 * Runs nodes without sockets and files, for tests of applications. Nodes of one {@link io.keplerfs.backend.memory.MemoryNetwork} reach each
 * other, and each has the transport, membership and store of its own from there.
 */
@NullMarked
package io.keplerfs.backend.memory;

import org.jspecify.annotations.NullMarked;
