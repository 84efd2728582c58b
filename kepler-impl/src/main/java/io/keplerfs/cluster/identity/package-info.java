/**
 * Makes sure that the id of a member stands for one process, and that this process has all that the member has promised.
 *
 * <ul>
 *   <li>{@code IdentityGuard} lets messages and calls pass, or keeps this node out. It is all that the node uses.
 *   <li>{@code TwinCheck} finds another process with the id of this node.
 *   <li>{@code Progress} and {@code RunLedger} are the rules that notice a node that has forgotten. {@code RunGossip} spreads and
 *       stores what they need.
 * </ul>
 *
 * <p>An owner serves a node outside the view only after it has compared marks with some member in its run, unless it is
 * a majority by itself. A member may hold a mark of a peer that is too old to compare with the peer's latest marks. It
 * then works with that peer only after the peer has recognized the old mark as its own.
 *
 * <p>Marks, and the verdict that a member has forgotten, last until the member leaves the view. Restoring a newer
 * snapshot does not end the verdict, because it lacks what the older one has promised since. A forced view ends both,
 * because its survivors merge all their registers.
 *
 * <p>Copies of a node that knows no other member can meet only as seeds, so it waits up to 3 s for its seeds before it
 * serves. The copy that already serves stays. Of those that start together, the one with the lowest address stays.
 */
@NullMarked
package io.keplerfs.cluster.identity;

import org.jspecify.annotations.NullMarked;
