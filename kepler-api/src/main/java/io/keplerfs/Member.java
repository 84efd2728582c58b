package io.keplerfs;

import io.keplerfs.values.Contact;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import java.util.Optional;

/**
 * Describes one node of the cluster as another node sees it.
 *
 * @param id id of the node
 * @param label configured name. Two nodes can have the same
 * @param zone failure zone, such as a rack. Empty for none
 * @param weight share of the data relative to other nodes, 1 by default. 0 if it never {@linkplain KeplerOptions.Builder#ownsData owns data}
 * @param address host and ports
 * @param state opinion of the failure detector
 * @param incarnation number that grows when the node restarts or disproves a suspicion
 * @param owner true if the agreed view gives the node data to store. False while it is being drained
 * @param ringShare part of all copies that the node stores. The parts of all members add up to 1
 * @param chunks number of chunks on its disk, -1 if the node did not answer
 * @param bytesUsed bytes on disk of these chunks, and of the manifests, which hold the content of small files. -1 if the node did not answer
 * @param contact direct contact of the answering node with this one. Empty for the answering node itself and before the
 *     first contact
 */
public record Member(
        NodeId id,
        String label,
        String zone,
        int weight,
        NodeAddress address,
        MemberState state,
        long incarnation,
        boolean owner,
        double ringShare,
        long chunks,
        long bytesUsed,
        Optional<Contact> contact) {}
