package io.keplerfs.node.salvage;

import io.keplerfs.cluster.register.OwnerLookup;
import io.keplerfs.cluster.ring.Ring;
import io.keplerfs.cluster.view.View;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.NodeId;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Tells whether the sources of a rebuild are enough to have every file. A write is on a majority of its owners, so the sources have
 * it for sure only while fewer nodes are missing.
 *
 * @param owners nodes that owned data
 * @param copies owners of each file
 * @param sources the most owners whose metadata the sources can have
 */
record SourceCoverage(int owners, int copies, int sources) {
    /** Empty if the sources have voted on no view, like those of a cluster that never had a second node. */
    static Optional<SourceCoverage> of(
            Map<RegisterKey, RegisterCopies> registers, List<Optional<NodeId>> nodesOfSources) {
        return newestView(registers)
                .map(view -> new SourceCoverage(
                        view.owners().size(),
                        Math.min(view.replication(), view.owners().size()),
                        ownersAmong(nodesOfSources, view)));
    }

    static Optional<View> newestView(Map<RegisterKey, RegisterCopies> registers) {
        return registers.values().stream()
                .filter(copies -> copies.key().bucket().equals(OwnerLookup.VIEW_BUCKET))
                .flatMap(copies -> copies.view().stream())
                .max(Comparator.comparingLong(View::epoch));
    }

    /** A source that does not name its node may be of any. */
    private static int ownersAmong(List<Optional<NodeId>> nodes, View view) {
        return (int) (nodes.stream().filter(Optional::isEmpty).count()
                + view.owners().stream()
                        .filter(owner -> nodes.contains(Optional.of(owner)))
                        .count());
    }

    /** Whether all owners of a file can be among the missing nodes. */
    boolean mayLackFiles() {
        return owners - sources >= copies;
    }

    /** Whether all owners that have acknowledged a write can be among the missing nodes. */
    boolean mayLackWrites() {
        return owners - sources >= Ring.majority(copies);
    }

    String describe() {
        return "the cluster had " + owners + " nodes with data, and the sources have the metadata of at most "
                + sources;
    }
}
