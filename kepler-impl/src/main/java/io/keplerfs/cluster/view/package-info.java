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
 * two clusters meet:    ClusterMerge (if MergeOrders allows it) → ViewProposer → Views → FormerClusters → FormerClusterRows, which files reads
 * values:               View (of ViewMember), Ownership (current and next view), ShardPage (registers that move)
 * </pre>
 *
 * <p>A <b>stage</b> numbers what an owner may take part in: {@code 2e} while view {@code e} is settled, {@code 2e + 1}
 * while ownership moves from view {@code e} to {@code e + 1}. The stage of an owner only rises, durably, and the owner
 * refuses register messages of earlier stages. See docs/internals/protocol.md#stages.
 *
 * <h2>Withdrawing from a move</h2>
 *
 * <p>A new owner withdraws after 10 s without free space, or without being able to store the view. If the old and new
 * owners are reachable, it also withdraws when copying has failed for 20 s while another change of members waits, or
 * for 50 s while it has a damaged register. It stops copying while its disk still has space for the small files that
 * are put meanwhile.
 *
 * <p>After a cancelled move, nodes that were joining stay as draining members, because an early release may have stored
 * chunks on them alone. Until a node hears of the cancellation, it can still report an order as agreed that the move
 * would have fulfilled.
 *
 * <h2>Bootstrapping</h2>
 *
 * <ul>
 *   <li>A candidate waits 1.5 s even if it has all votes, so that the members of an existing cluster can reach it.
 *   <li>The winner proposes the second view as soon as all nodes that it has met can join. It waits a second for
 *       further nodes if a seed is silent, unless the seeds come from a database. It also waits if fewer nodes than
 *       replicas have met, unless {@code expectedNodes} is above 1.
 *   <li>A node with another secret can hold up the bootstrap only if it is a configured seed. Its refusal is empty,
 *       because anything encrypted would let unauthenticated clients test guesses of the secret.
 *   <li>A node that gets gossip of another cluster greets the sender. So a node that has lost its disk finds the
 *       cluster that still calls its address, even without seeds.
 *   <li>A node that has joined a cluster gives it up if it gets no view and no member confirms the cluster. Otherwise
 *       its vote would be missing forever.
 * </ul>
 */
@NullMarked
package io.keplerfs.cluster.view;

import org.jspecify.annotations.NullMarked;
