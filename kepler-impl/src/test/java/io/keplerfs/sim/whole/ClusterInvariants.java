package io.keplerfs.sim.whole;

import io.keplerfs.FileInfo;
import io.keplerfs.cluster.register.TombstoneRemovalRpc;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.ring.Ring;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.sim.whole.KeyHistory.Call;
import io.keplerfs.sim.whole.KeyHistory.Kind;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.DigestCell;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks what must hold at any time, and what must hold after all faults have ended. */
final class ClusterInvariants {
    /** Whether owners must have equal registers at the end. {@code -Dsim.antiEntropy=false} turns this check off. */
    static final boolean ANTI_ENTROPY = !"false".equals(System.getProperty("sim.antiEntropy"));

    private static final int MAX_QUEUED = 20_000;
    /** Limit for one report, because describing thousands at every check takes too long. */
    private static final int MAX_REPORTED = 50;

    private final WholeSimulation world;
    private final Map<Long, View> decided = new TreeMap<>();

    ClusterInvariants(WholeSimulation world) {
        this.world = world;
    }

    long epochs() {
        return decided.keySet().stream().mapToLong(epoch -> epoch).max().orElse(0);
    }

    void always() {
        oneViewPerEpoch();
        noLiveChunkIsMissingEverywhere();
        queuesAreBounded();
    }

    private void oneViewPerEpoch() {
        for (WholeNode node : world.members()) {
            Ownership known = node.ownership();
            if (known != null && known.newest().epoch() > 1) {
                agree(node, known.current());
                known.next().ifPresent(next -> agree(node, next));
            }
        }
    }

    private void agree(WholeNode node, View view) {
        View same = decided.putIfAbsent(view.epoch(), view);
        if (same != null && view.epoch() > 1 && !same.equals(view)) {
            world.violation("two views of one epoch: " + node.name() + " knows " + view + ", others " + same);
        }
    }

    private Set<ChunkId> liveChunks() {
        Set<ChunkId> live = new TreeSet<>();
        for (KeyHistory history : world.histories()) {
            if (!world.isLostWithItsNode(history)) {
                history.certainlyHeld().ifPresent(held -> live.addAll(ContentGenerator.chunksOf(held.content)));
            }
        }
        return live;
    }

    private void noLiveChunkIsMissingEverywhere() {
        for (ChunkId id : liveChunks()) {
            if (world.members().stream().noneMatch(node -> node.diskContent.hasGood(id))) {
                world.violation("no disk has this needed chunk: " + id);
            }
        }
    }

    private void queuesAreBounded() {
        for (WholeNode node : world.members()) {
            long queued = node.onDisk(tables -> tables.queued());
            if (queued > MAX_QUEUED) {
                world.violation("the queue of " + node.name() + " has " + queued + " tasks");
            }
        }
    }

    /**
     * Checks that a majority of three nodes has made the chunks of an acknowledged write durable. A node that pauses after its commit
     * may acknowledge a version that was replaced long ago. Only then do the replicas count that were collected during the call.
     */
    void acknowledged(Call call, FileInfo version) {
        for (ChunkId id : ContentGenerator.chunksOf(call.content)) {
            long copies = world.nodes().stream()
                    .filter(node -> node.onDisk(tables -> tables.chunk(id)).isPresent()
                            || node.beforeRestore.hasGood(id)
                            || (node.diskContent.collectedNanos.getOrDefault(id, 0L) > call.called
                                    && isReplaced(version)))
                    .count();
            if (copies < Ring.majority(WholeSimulation.REPLICATION)) {
                world.violation("acknowledged with " + copies + " copies of chunk " + id + ": " + call);
            }
        }
    }

    /** Whether the newest value that any disk has of the file is another version. */
    private boolean isReplaced(FileInfo version) {
        return world.nodes().stream()
                .flatMap(node -> node.onDisk(tables -> tables.registersAfter(null, Integer.MAX_VALUE)).stream())
                .filter(row -> row.key().bucket().equals(version.bucket())
                        && row.key().key().equals(version.key()))
                .max(Comparator.comparing(RegisterRow::accepted))
                .filter(newest -> !RegisterValue.decode(newest.value()).id().equals(version.version()))
                .isPresent();
    }

    /** Checks that a listing contains every key whose write was acknowledged before, unless it may have been deleted. */
    void listing(List<String> listed, long began) {
        for (KeyHistory history : world.histories()) {
            boolean mustBeThere = !history.key.startsWith("fast")
                    && !history.isOfRivals()
                    && history.calls.stream()
                            .anyMatch(call -> isAckedPut(call, began)
                                    && history.calls.stream()
                                            .filter(other -> other.kind == Kind.DELETE && other.mayCount())
                                            .allMatch(delete -> delete.returned < call.called));
            if (mustBeThere && !listed.contains(history.key)) {
                world.violation("a listing lacks " + history);
            }
        }
    }

    private static boolean isAckedPut(Call call, long before) {
        return call.changes()
                && call.kind != Kind.DELETE
                && call.result == KeyHistory.Result.DONE
                && call.returned < before;
    }

    void everyKeyIsLinearizable() {
        for (KeyHistory history : world.histories()) {
            boolean checked = !world.isLostWithItsNode(history) && !history.isOfRivals();
            if (checked && !history.isLinearizable()) {
                world.violation("not linearizable: " + history);
            }
        }
    }

    /** @param undamaged whether every copy has been read since the last damage */
    void everyLiveChunkHasItsCopies(boolean undamaged) {
        missingCopies(undamaged).forEach(what -> world.violation("after all faults ended " + what));
    }

    List<String> missingCopies(boolean undamaged) {
        Ownership known = world.members().get(0).ownership();
        if (known == null) {
            return List.of();
        }
        Ring ring = known.newest().ring();
        List<String> missing = new ArrayList<>();
        for (ChunkId id : undamaged ? neededChunks() : liveChunks()) {
            for (NodeId owner : ring.owners(ring.partitionOf(id))) {
                if (world.members().stream()
                        .filter(node -> node.id().equals(owner))
                        .anyMatch(node ->
                                !(undamaged ? node.diskContent.hasGood(id) : node.diskContent.files.containsKey(id)))) {
                    missing.add(FaultyNetwork.shortName(owner) + " lacks chunk " + id);
                }
            }
        }
        return missing;
    }

    /** Describes the registers whose owners have accepted different ballots. */
    List<String> disagreements() {
        Ring ring = Objects.requireNonNull(world.members().get(0).ownership())
                .newest()
                .ring();
        Map<RegisterKey, Map<NodeId, RegisterRow>> rows = new TreeMap<>();
        for (WholeNode node : world.members()) {
            node.onDisk(tables -> tables.registersAfter(null, Integer.MAX_VALUE)).stream()
                    .filter(DigestCell::counts)
                    .forEach(row -> rows.computeIfAbsent(row.key(), key -> new TreeMap<>())
                            .put(node.id(), row));
        }
        List<String> disagreements = new ArrayList<>();
        rows.forEach((key, held) -> {
            List<NodeId> owners = ring.owners(ring.partitionOf(key.bucket(), key.shard()));
            Set<Ballot> accepted = new TreeSet<>();
            boolean live = false;
            for (NodeId owner : owners) {
                RegisterRow row = held.getOrDefault(owner, RegisterRow.untouched(key));
                accepted.add(row.accepted());
                live |= row.live();
            }
            // The next sweep removes a tombstone everywhere that some owners have already removed.
            boolean beingRemoved = !live && accepted.size() == 2 && accepted.contains(Ballot.ZERO);
            if (accepted.size() > 1 && !beingRemoved) {
                disagreements.add(key + " of " + owners + ": " + held);
            }
        });
        return disagreements;
    }

    private @Nullable Map<String, Set<ChunkId>> needed;

    /** The chunks of every file, as read at the end. */
    private Map<String, Set<ChunkId>> files() {
        Map<String, Set<ChunkId>> files = needed == null ? current() : needed;
        needed = files;
        return files;
    }

    private Set<ChunkId> neededChunks() {
        Set<ChunkId> all = new TreeSet<>();
        files().values().forEach(all::addAll);
        return all;
    }

    /** Describes everything on any disk that no file needs. Every file has been read since its last change. */
    List<String> garbage() {
        Map<String, Set<ChunkId>> files = files();
        Set<ChunkId> live = neededChunks();
        View view = Objects.requireNonNull(world.members().get(0).ownership()).newest();
        List<String> garbage = new ArrayList<>();
        for (WholeNode node : world.members()) {
            node.onDisk(tables -> {
                for (ChunkRow row : tables.chunksAfter(null, Integer.MAX_VALUE)) {
                    boolean owns = owners(view, row.id()).contains(node.id());
                    if (row.state() != ChunkRow.State.QUARANTINE && !(owns && live.contains(row.id()))) {
                        garbage.add(node.name() + " keeps " + row + (live.contains(row.id()) ? " of others" : "")
                                + " for " + tables.references(row.id()));
                    }
                }
                tables.referencesAfter(null, Integer.MAX_VALUE).stream()
                        .filter(reference -> !isNeeded(reference, files))
                        .limit(MAX_REPORTED)
                        .forEach(reference -> garbage.add(node.name() + " keeps " + reference));
                uploadsOwnedBy(node, tables, view.ring()).forEach(key -> garbage.add(node.name() + " keeps " + key));
                return true;
            });
            node.diskContent.files.keySet().stream()
                    .filter(id -> !live.contains(id))
                    .forEach(id -> garbage.add(node.name() + " keeps the file of " + id));
            if (garbage.size() > MAX_REPORTED) {
                return garbage;
            }
        }
        return garbage;
    }

    /**
     * Describes the tombstones that should have been removed. A deleted file with a fencing token keeps its tombstone for ever. Without
     * anti-entropy so does one that an owner has missed, until the next read.
     */
    List<String> tombstones() {
        List<String> left = new ArrayList<>();
        for (WholeNode node : world.members()) {
            node.onDisk(tables -> tables.tombstonesAfter(null, Integer.MAX_VALUE)).stream()
                    .filter(row -> TombstoneRemovalRpc.isRemovable(row, Long.MAX_VALUE))
                    .filter(row -> ANTI_ENTROPY || everyOwnerHas(row))
                    .limit(MAX_REPORTED)
                    .forEach(row -> left.add(node.name() + " keeps the tombstone of " + row.key()));
        }
        return left;
    }

    /** Records and parts of uploads. They must all expire, also those that hold no chunk. */
    private static Stream<RegisterKey> uploadsOwnedBy(WholeNode node, Store.Snapshot tables, Ring ring) {
        return tables.registersAfter(null, Integer.MAX_VALUE).stream()
                .filter(RegisterRow::live)
                .map(RegisterRow::key)
                .filter(key ->
                        key.bucket().startsWith("$uploads.") || key.bucket().startsWith("$parts."))
                .filter(key ->
                        ring.owners(ring.partitionOf(key.bucket(), key.shard())).contains(node.id()));
    }

    private boolean everyOwnerHas(RegisterRow row) {
        Ring ring = Objects.requireNonNull(world.members().get(0).ownership())
                .newest()
                .ring();
        List<NodeId> owners =
                ring.owners(ring.partitionOf(row.key().bucket(), row.key().shard()));
        return world.members().stream()
                .filter(node -> owners.contains(node.id()))
                .allMatch(node -> node.onDisk(tables -> tables.register(row.key()))
                        .accepted()
                        .equals(row.accepted()));
    }

    private static boolean isNeeded(Reference reference, Map<String, Set<ChunkId>> files) {
        return reference.state() == Reference.State.REF
                && files.getOrDefault(reference.pin().key(), Set.of()).contains(reference.chunk());
    }

    private static List<NodeId> owners(View view, ChunkId id) {
        return view.ring().owners(view.ring().partitionOf(id));
    }

    /** The chunks of every file, as its last read saw them. */
    private Map<String, Set<ChunkId>> current() {
        Map<String, Set<ChunkId>> files = new TreeMap<>();
        for (KeyHistory history : world.histories()) {
            if (!history.calls.isEmpty()) {
                Call last = history.calls.get(history.calls.size() - 1);
                files.put(history.key, Set.copyOf(ContentGenerator.chunksOf(world.contentOf(Math.max(0, last.seen)))));
            }
        }
        files.put("last", Set.copyOf(ContentGenerator.chunksOf(new byte[WholeSimulation.LAST_BYTES])));
        return files;
    }
}
