/**
 * Takes a node into its cluster and out of it as its process starts and stops. See docs/internals/protocol.md#autopilot.
 *
 * <pre>
 * a start:   CandidateEntry follows the views until view.policy.Candidacy agrees to the join
 *            DrainOfStop cancels the drain of the last stop
 * a stop:    Departure drains the node if enough owners remain
 * a death:   view.NextView evicts the member, by the rules of view.ViewPolicy
 * </pre>
 */
@NullMarked
package io.keplerfs.cluster.autopilot;

import org.jspecify.annotations.NullMarked;
