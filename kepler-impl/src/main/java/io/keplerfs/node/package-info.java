/**
 * Builds and starts nodes. Only this package creates threads, reads clocks and makes random sources. All others get them as
 * arguments, so that the simulator can replace them.
 *
 * <pre>
 * entry:     KeplerNode.start → NodeProvider → NodeStartup → EmbeddedNode (what the application gets)
 * building:  NodeStartup → store, ThreadLoop, transport, membership, ClusterSecrets → NodeParts (all other parts)
 *            → Gateways (HTTP and S3). CloseStack closes them all in the opposite order
 * policy:    Discovery (how the node enters its cluster), Mirroring (what mirrors and the backup mean for calls, health and stop)
 * libraries: OptionalLibrary says whether the gateway and the remote client can run
 * running:   Transport → NodeRpc → servers of all packages
 *            Membership → Members → store, listeners
 * operators: StatusService, HealthService → ClusterContact, NodeViews → CapacityCheck, Backups
 * watchers:  NodeMonitor → NodeReportRpc, ViewChange
 * metrics:   NodeMeters → NodeMeasures;  buckets → CallTimes → call listeners, FlightEvents
 * rescue:    Salvage → DirectorySalvageProvider → DirectorySalvage → RegisterCopies
 * </pre>
 *
 * <p>A node must restart after an {@code OutOfMemoryError}. But a library does not own its process, so only
 * {@code kepler node} halts. An embedded node records the failure, and its {@code Watchdog} ends the calls. It does not
 * try to recover, because a future can swallow the error in any step.
 *
 * <p>Netty is optional. No library is relocated, so an application can fix a vulnerability on its own. The gateway uses what
 * Netty 4.1 and 4.2 both have, and refuses ambiguous requests itself.
 */
@NullMarked
package io.keplerfs.node;

import org.jspecify.annotations.NullMarked;
