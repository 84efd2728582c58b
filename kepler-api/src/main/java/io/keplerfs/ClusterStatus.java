package io.keplerfs;

import io.keplerfs.text.Description;
import io.keplerfs.values.NodeId;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Describes the cluster as one node sees it now.
 *
 * @param self the node that answered
 * @param health whether that node serves calls. {@link NodeHealth#redundant} is not asked for and false
 * @param clusterId id of the cluster. Empty until the node has joined one
 * @param epoch number of the view that the nodes have agreed on, 0 before the first one
 * @param settled false while ownership is moving to this epoch
 * @param replicationFactor number of copies of each file
 * @param queued number of tasks that this node has yet to deliver to others. Overwrites and deletes add small tasks for
 *     up to a minute
 * @param queuedCopies number of these tasks that copy a chunk to a node without it. The number can be some seconds old
 * @param localHealth 0 if probes of the answering node get their answers in time, up to 8 if hardly any does. At a high
 *     value, check that node, its host and its network before you trust its opinion on others
 * @param members every known member, the answering node included, ordered by label and id
 * @param s3Uri the S3 endpoint of the answering node, at its advertised host. Empty if it runs none, or if its release does
 *     not report it
 */
public record ClusterStatus(
        NodeId self,
        NodeHealth health,
        Optional<UUID> clusterId,
        long epoch,
        boolean settled,
        int replicationFactor,
        long queued,
        long queuedCopies,
        int localHealth,
        List<Member> members,
        Optional<URI> s3Uri) {
    public ClusterStatus {
        members = List.copyOf(members);
    }

    @Override
    public String toString() {
        return new Description("ClusterStatus")
                .with("self", self)
                .with("ready", health.ready())
                .with("epoch", epoch)
                .with("settled", settled)
                .with("replicationFactor", replicationFactor)
                .with("members", members)
                .with("queued", queued)
                .toString();
    }
}
