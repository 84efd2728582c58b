package io.keplerfs.cluster.repair.loss;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Lists;
import io.keplerfs.CorruptFileException;
import io.keplerfs.admin.MissingFiles;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.cluster.repair.audit.AuditRpc;
import io.keplerfs.cluster.repair.audit.AuditRpc.Holding;
import io.keplerfs.cluster.repair.audit.VersionAudit;
import io.keplerfs.cluster.repair.audit.VersionChunks;
import io.keplerfs.cluster.repair.audit.VersionChunks.Role;
import io.keplerfs.cluster.repair.audit.VersionChunks.Version;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.replication.ChunkRef;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Checks for some registers whether any member has a copy of each chunk that their versions need. An object
 * serves one check, on the loop.
 *
 * <p>It begins with the manifests, because the references of a chunk are lost together with its owners. A chunk is missing only if
 * every member says that it has no copy. A version counts only if a majority of its register's owners still has it, so an upload
 * that was never committed does not.
 *
 * <p>After a forced view, a chunk may have survived only for another file that shares it. So the check can also run a
 * {@link VersionAudit} of each whole version, which restores its references. Otherwise it changes nothing.
 */
final class MissingChunkCheck {
    /** Versions that are reported for one key, which can have any number. */
    private static final int MOST_VERSIONS = 100;

    /**
     * What is wrong with one register.
     *
     * @param file empty if no version is known to lack data
     * @param uploads the uploads of the versions that lack data
     * @param inDoubt whether a node that did not answer could change the result
     */
    record Finding(Optional<MissingFiles.File> file, Set<Pin> uploads, boolean inDoubt) {
        static final Finding NOTHING = new Finding(Optional.empty(), Set.of(), false);
    }

    /** The worst comes last. */
    private enum Supply {
        FOUND,
        UNKNOWN,
        MISSING;

        Supply and(Supply other) {
            return compareTo(other) > 0 ? this : other;
        }
    }

    /** One version, and what is known about its chunks so far. */
    private static final class Candidate {
        final RegisterKey register;
        final Version version;
        List<ChunkRef> namedChunks = List.of();
        Supply supply = Supply.FOUND;

        Candidate(RegisterKey register, Version version) {
            this.register = register;
            this.version = version;
        }
    }

    private final RepairContext node;
    private final Loop loop;
    private final VersionChunks versionChunks;
    private final Ownership ownership;
    private final Map<RegisterKey, Finding> earlier;
    private final boolean audits;
    private final SortedMap<RegisterKey, List<Candidate>> troubled = new TreeMap<>();

    /** @param earlier results of earlier checks. A version that lacked data then still does, unless a copy is found */
    MissingChunkCheck(
            RepairContext node,
            VersionChunks versionChunks,
            Ownership ownership,
            Map<RegisterKey, Finding> earlier,
            boolean audits) {
        this.node = node;
        this.loop = node.loop();
        this.versionChunks = versionChunks;
        this.ownership = ownership;
        this.earlier = earlier;
        this.audits = audits;
    }

    /** Completes on the loop with the registers that lack data or are in doubt. Skips rows that this node does not own. */
    CompletableFuture<SortedMap<RegisterKey, Finding>> run(List<RegisterRow> rows) {
        List<Candidate> candidates = rows.stream()
                .filter(row -> row.live() && isOwn(row.key()))
                .flatMap(row -> versionChunks.of(row).stream().map(version -> new Candidate(row.key(), version)))
                .filter(candidate -> candidate.version.role() != Role.PART)
                .toList();
        return loop.onLoop(check(candidates)).thenApply(checked -> {
            SortedMap<RegisterKey, Finding> findings = new TreeMap<>();
            troubled.forEach((register, versions) -> findings.put(register, describe(versions)));
            return findings;
        });
    }

    private boolean isOwn(RegisterKey key) {
        return ownership.owns(node.self(), ownership.current().ring().partitionOf(key.bucket(), key.shard()));
    }

    /** The chunks that the manifests name themselves share their messages, because most files have few. */
    private CompletableFuture<Void> check(List<Candidate> candidates) {
        if (candidates.isEmpty()) {
            return completedFuture(null);
        }
        return loop.forEach(
                        candidates,
                        one -> loop.onLoop(one.version.part().apply(0)).thenAccept(chunks -> one.namedChunks = chunks))
                .thenCompose(read -> locate(candidates.stream()
                        .flatMap(one -> one.namedChunks.stream())
                        .toList()))
                .thenCompose(absent -> loop.forEach(candidates, one -> {
                    one.supply = worst(one.namedChunks, absent);
                    return checkListed(one).thenCompose(checked -> note(one));
                }))
                .thenCompose(checked -> audit(candidates));
    }

    private CompletableFuture<Void> audit(List<Candidate> candidates) {
        List<Candidate> whole = candidates.stream()
                .filter(one -> audits && one.supply == Supply.FOUND && !one.namedChunks.isEmpty())
                .toList();
        AuditRpc rpc = new AuditRpc(node);
        return whole.isEmpty()
                ? completedFuture(null)
                : loop.onLoop(Futures.all(
                                whole, one -> new VersionAudit(node, rpc, one.version, ownership.newest()).run()))
                        .thenAccept(audited -> {});
    }

    /** Reads the index chunks of a large file or a page of older versions, unless those are missing themselves. */
    private CompletableFuture<Void> checkListed(Candidate one) {
        if (one.supply != Supply.FOUND) {
            return completedFuture(null);
        }
        List<Integer> parts = IntStream.range(1, one.version.parts()).boxed().toList();
        return loop.forEach(
                        parts,
                        part -> read(one, one.version.part().apply(part))
                                .thenCompose(chunks -> locate(chunks)
                                        .thenAccept(absent -> one.supply = one.supply.and(worst(chunks, absent)))))
                .thenCompose(checked -> read(one, one.version.within().get()))
                .thenCompose(older -> check(older.stream()
                        .map(version -> new Candidate(one.register, version))
                        .toList()));
    }

    private <T> CompletableFuture<List<T>> read(Candidate one, CompletableFuture<List<T>> list) {
        return loop.onLoop(list).exceptionally(failure -> {
            boolean isLost = CompletionFailures.unwrap(failure) instanceof CorruptFileException;
            one.supply = one.supply.and(isLost ? Supply.MISSING : Supply.UNKNOWN);
            return List.of();
        });
    }

    private CompletableFuture<Void> note(Candidate one) {
        if (one.supply == Supply.FOUND
                || troubled.getOrDefault(one.register, List.of()).size() >= MOST_VERSIONS) {
            return completedFuture(null);
        }
        // This node's row may be old, or may never have been committed.
        CompletableFuture<Boolean> isKept = one.supply == Supply.UNKNOWN || wasMissing(one)
                ? completedFuture(true)
                : loop.onLoop(one.version.isCurrent().get()).exceptionally(unknown -> {
                    one.supply = Supply.UNKNOWN;
                    return true;
                });
        return isKept.thenAccept(kept -> {
            if (kept) {
                troubled.computeIfAbsent(one.register, first -> new ArrayList<>())
                        .add(one);
            }
        });
    }

    private boolean wasMissing(Candidate one) {
        return earlier.getOrDefault(one.register, Finding.NOTHING).uploads().contains(one.version.pin());
    }

    private static Supply worst(List<ChunkRef> chunks, Map<ChunkRef, Supply> absent) {
        return chunks.stream()
                .map(chunk -> absent.getOrDefault(chunk, Supply.FOUND))
                .reduce(Supply.FOUND, Supply::and);
    }

    /** Completes on the loop with the chunks that were not found. Asks one owner, then all recent owners, then every member. */
    private CompletableFuture<Map<ChunkRef, Supply>> locate(List<ChunkRef> chunks) {
        Map<ChunkRef, Supply> absent = new HashMap<>();
        return loop.onLoop(loop.forEach(
                        Lists.partition(chunks.stream().distinct().toList(), AuditRpc.MOST_CHUNKS),
                        some -> notAt(some, this::nearestOwner)
                                .thenCompose(left -> notAt(left, this::recentOwners))
                                .thenCompose(this::askEverybody)
                                .thenAccept(absent::putAll)))
                .thenApply(asked -> absent);
    }

    private CompletableFuture<List<ChunkRef>> notAt(List<ChunkRef> chunks, Function<ChunkRef, List<NodeId>> nodes) {
        return holdings(chunks, nodes)
                .thenApply(answers -> chunks.stream()
                        .filter(chunk -> !hasCopy(answers.apply(chunk)))
                        .toList());
    }

    /** Readers also try nodes that were drained and still run. Their silence leaves no doubt, because they may have been stopped. */
    private CompletableFuture<Map<ChunkRef, Supply>> askEverybody(List<ChunkRef> chunks) {
        Set<NodeId> members = ownership.allMembers();
        List<NodeId> asked = Stream.concat(members.stream(), ownership.newest().departed().stream())
                .distinct()
                .toList();
        return holdings(chunks, chunk -> asked)
                .thenApply(answers -> chunks.stream()
                        .filter(chunk -> !hasCopy(answers.apply(chunk)))
                        .collect(Collectors.toMap(
                                chunk -> chunk,
                                chunk -> answers.apply(chunk).keySet().containsAll(members)
                                        ? Supply.MISSING
                                        : Supply.UNKNOWN)));
    }

    /** The question names no upload, because only the copies matter here. */
    private CompletableFuture<Function<ChunkRef, Map<NodeId, Holding>>> holdings(
            List<ChunkRef> chunks, Function<ChunkRef, List<NodeId>> nodes) {
        return loop.onLoop(new AuditRpc(node).ask(VersionId.NONE, chunks, nodes))
                .thenApply(answers -> answers::row);
    }

    private static boolean hasCopy(Map<NodeId, Holding> answers) {
        return answers.values().stream().anyMatch(holding -> holding != Holding.NO_COPY);
    }

    private List<NodeId> nearestOwner(ChunkRef chunk) {
        List<NodeId> owners = RepairContext.owners(ownership.current(), chunk.id());
        return owners.contains(node.self())
                ? List.of(node.self())
                : owners.stream().filter(node.rpc()::reachable).limit(1).toList();
    }

    private List<NodeId> recentOwners(ChunkRef chunk) {
        int partition = ownership.current().ring().partitionOf(chunk.id());
        return Stream.concat(
                        ownership.ownerSets(partition).stream().flatMap(List::stream),
                        node.views().formerOwners(partition).stream())
                .distinct()
                .filter(owner -> ownership.member(owner).isPresent())
                .toList();
    }

    private Finding describe(List<Candidate> versions) {
        boolean inDoubt = versions.stream().anyMatch(one -> one.supply == Supply.UNKNOWN);
        List<Version> missing = versions.stream()
                .filter(one -> one.supply == Supply.MISSING || wasMissing(one))
                .map(one -> one.version)
                .toList();
        Optional<MissingFiles.File> file = missing.stream()
                .findFirst()
                .map(first -> new MissingFiles.File(
                        BucketNames.bucketOf(first.pin().bucket()),
                        first.pin().key(),
                        missing.stream().map(Version::id).toList(),
                        problem(missing)));
        return new Finding(file, missing.stream().map(Version::pin).collect(Collectors.toSet()), inDoubt);
    }

    private static String problem(List<Version> missing) {
        return missing.stream()
                .map(Version::role)
                .distinct()
                .sorted()
                .map(role -> switch (role) {
                    case CURRENT -> "the current version";
                    case OLDER -> "an older version";
                    case PAGE -> "the list of older versions";
                    case LOSER -> "the losing version of a conflict";
                    case PART -> "a part of an upload";
                })
                .collect(Collectors.joining(" and of ", "no node has some chunks of ", ""));
    }
}
