/** Makes the events of a remote cluster. {@code EventPoller} reads its status, and {@code ClusterChanges} compares that with the last one. */
@NullMarked
package io.keplerfs.client.events;

import org.jspecify.annotations.NullMarked;
