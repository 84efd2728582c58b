/**
 * Agrees on numbered views of the cluster, which decide the nodes that own each partition, and moves ownership from one
 * view to the next.
 *
 * <pre>
 * the next view:        membership → ViewProposer (rules: NextView) → register of the next epoch → Views
 *                       operator → ViewAdmin → ViewProposer
 * a new view arrives:   ViewGossip → Views → StoredOwnership (sets old registers aside, stores the stage)
 *                       Views → repair.OwnershipChange → RegisterTransfer, and then the chunks
 * before any view:      ClusterFounding (FoundingVote decides who founds) → Views
 * two clusters meet:    ClusterMerge → ViewProposer → Views → FormerClusters → FormerClusterRows, which files reads
 * values:               View (of ViewMember), Ownership (current and next view), ShardPage (registers that move)
 * </pre>
 *
 * <p>A <b>stage</b> numbers what an owner may take part in: {@code 2e} while view {@code e} is settled, {@code 2e + 1}
 * while ownership moves from view {@code e} to {@code e + 1}. The stage of an owner only rises, durably, and the owner
 * refuses register messages of earlier stages. See docs/internals/protocol.md#stages.
 */
@NullMarked
package io.keplerfs.cluster.view;

import org.jspecify.annotations.NullMarked;
