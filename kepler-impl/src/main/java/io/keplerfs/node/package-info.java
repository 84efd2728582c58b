/**
 * Builds and starts nodes. Only this package creates threads, reads clocks and makes random sources. All others get them as
 * arguments, so that the simulator can replace them.
 *
 * <pre>
 * entry:     KeplerNode.start → NodeProvider → NodeStartup → EmbeddedNode (what the application gets)
 * building:  NodeStartup → store, ThreadLoop, transport, membership, ClusterSecrets → NodeParts (all other parts)
 *            → Gateways (HTTP and S3). CloseStack closes them all in the opposite order
 * libraries: OptionalLibrary says whether the gateway and the remote client can run, LibraryFamily whether their jars fit together
 * running:   Transport → NodeRpc → servers of all packages
 *            Membership → Members → store, listeners
 * operators: StatusService, HealthService → ClusterContact, NodeViews → CapacityCheck, Backups
 * watchers:  NodeMonitor → NodeReportRpc, ViewChange
 * metrics:   NodeMeters → NodeMeasures;  buckets → CallTimes → call listeners, FlightEvents
 * rescue:    Salvage → DirectorySalvageProvider → DirectorySalvage → RegisterCopies
 * </pre>
 */
@NullMarked
package io.keplerfs.node;

import org.jspecify.annotations.NullMarked;
