/** The kinds of messages between nodes, and the interface to send and answer them by node id. */
@NullMarked
package io.keplerfs.cluster.rpc;

import org.jspecify.annotations.NullMarked;
