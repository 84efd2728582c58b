package io.keplerfs;

/**
 * Says if a node works, and if another one may be stopped.
 *
 * @param live false if the node has failed and must be restarted
 * @param ready true while the node can serve calls. It is then a member of the cluster, and a majority of the owners of some
 *     files answers. Full disks do not matter, because reads and deletes go on. Only a node that cannot even store metadata is not
 *     ready while others can write
 * @param writableShare share of all files that can be written through this node now, 0 to 1. A majority of the owners of each
 *     of them answers and has room for it
 * @param redundant true while any one node can be stopped, and even lose its disk, without losing a file or refusing a write.
 *     Every member then answers, has room, has all its copies and owes none, and the nodes suffice for the configured number of copies,
 *     which is 3 or more. The owners have also compared their files since the last event that could have cost a copy
 * @param reason one sentence for the operator. It says what is missing while {@code ready} or {@code redundant} is false
 * @param keyProblem what is wrong with the encryption keys: they differ between nodes, cannot be loaded, or lack one that files need.
 *     Empty if nothing is. The reason ends with it too
 */
public record NodeHealth(
        boolean live, boolean ready, double writableShare, boolean redundant, String reason, String keyProblem) {}
