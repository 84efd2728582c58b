/**
 * Measures and describes what the nodes are doing, for people who watch the cluster. No protocol depends on it.
 *
 * <pre>
 * always:        NodeRpc and the gateway → TrafficMeter;  events of the node → EventLog
 * while watched: gateway → ClusterMonitor → NodeReport of each member → RepairSummary → ClusterSnapshot
 * on request:    gateway → ClusterMonitor → CopiesRpc → FileCopies
 * metrics:       gateway and KeplerNode.measures → NodeMeasures
 * </pre>
 */
@NullMarked
package io.keplerfs.cluster.monitor;

import org.jspecify.annotations.NullMarked;
