/** Holds new connections of the gossip and transfer ports without a thread, until their first bytes show who is calling. */
@NullMarked
package io.keplerfs.lobby;

import org.jspecify.annotations.NullMarked;
