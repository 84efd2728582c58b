/**
 * Follows a change of view.
 *
 * <pre>
 * OwnershipChange     lists the steps
 * Drain               leaves the view when the owners hold everything, and have read it (ReplicaCheck)
 * RegisterMoveLimit   decides how urgent the registers of a move are
 * </pre>
 */
@NullMarked
package io.keplerfs.cluster.repair.ownership;

import org.jspecify.annotations.NullMarked;
