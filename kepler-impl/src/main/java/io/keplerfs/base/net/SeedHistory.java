package io.keplerfs.base.net;

import io.keplerfs.SeedProvider;
import io.keplerfs.SeedProvider.History;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Holds the {@link History} of a seed provider that registers nodes, and keeps the cluster of this node in it. Thread-safe. */
public final class SeedHistory {
    /** What the node knows of its cluster. Thread-safe, and never waits. */
    public interface Node {
        boolean hasView();

        /** The cluster of this node, once this node has stored a file. */
        Optional<UUID> clusterWithFiles();

        /** Whether this node was in that cluster when it merged into another one. */
        boolean hasLeft(UUID cluster);

        /** Where the lease of its backup says that a cluster runs. */
        List<String> furtherAddresses();

        /** The lineage of its backup, unless the registry has that or a later one. */
        Optional<String> backupToRemember(Optional<String> remembered);
    }

    private final SeedProvider provider;
    private volatile Optional<Node> node = Optional.empty();
    private volatile boolean isClaimNew;
    private volatile History last = History.NONE;
    private volatile Optional<String> backup = Optional.empty();
    private volatile Optional<String> toldBackup = Optional.empty();
    private volatile Optional<UUID> told = Optional.empty();

    /** The question for {@link SeedProvider#claimBootstrap} that the next {@link #update} passes on. */
    private final AtomicReference<@Nullable CompletableFuture<Boolean>> claim = new AtomicReference<>();

    public SeedHistory(SeedProvider provider) {
        this.provider = provider;
    }

    public SeedProvider provider() {
        return provider;
    }

    /** The membership is built before the node. Without this call, the provider is asked only for its seeds. */
    public void follow(Node registered) {
        node = Optional.of(registered);
    }

    public History last() {
        return last;
    }

    /** See {@link SeedProvider#rememberedBackup}. */
    public Optional<String> backup() {
        return backup;
    }

    /** The addresses to call besides the seeds. A node with a view needs none, and dead ones would delay its start. */
    public List<String> seedsToTry() {
        List<String> outdated = node.filter(Node::hasView).isPresent() ? List.of() : last.otherAddresses();
        return Stream.concat(
                        outdated.stream(),
                        node.stream().filter(own -> !own.hasView()).flatMap(own -> own.furtherAddresses().stream()))
                .toList();
    }

    /** Asks the provider for its seeds. Their history is known when this returns, so that no node founds a cluster without it. */
    public List<String> ask() throws IOException {
        told = node.flatMap(Node::clusterWithFiles);
        toldBackup = ownBackup();
        isClaimNew = false;
        try {
            return provider.seeds();
        } finally {
            if (node.isPresent()) {
                read();
            }
        }
    }

    /** Has the provider asked soon whether this node may bootstrap a cluster. The result never completes if a call fails. */
    public CompletableFuture<Boolean> claimBootstrap() {
        CompletableFuture<Boolean> answer = new CompletableFuture<>();
        claim.set(answer);
        isClaimNew = true;
        return answer;
    }

    /** Whether the cluster has got its first file or another lineage since the last {@link #ask}, or the node wants to bootstrap one. */
    public boolean hasNews() {
        return isClaimNew
                || !node.flatMap(Node::clusterWithFiles).equals(told)
                || !ownBackup().equals(toldBackup);
    }

    private Optional<String> ownBackup() {
        return node.flatMap(own -> own.backupToRemember(Optional.empty()));
    }

    private void rememberBackup(Optional<String> remembered) throws IOException {
        Optional<String> newer = node.flatMap(own -> own.backupToRemember(remembered));
        if (newer.isPresent()) {
            provider.rememberBackup(newer.get());
        }
    }

    /** Passes a claim on. Enters the cluster of this node if it has files and is missing, and then deletes those that have merged into it. */
    public void update() throws IOException {
        CompletableFuture<Boolean> asked = claim.getAndSet(null);
        if (asked != null) {
            asked.complete(provider.claimBootstrap());
        }
        rememberBackup(backup);
        UUID own = node.flatMap(Node::clusterWithFiles).orElse(null);
        if (own == null) {
            return;
        } else if (!last.clusters().contains(own)) {
            provider.rememberCluster(own);
        }
        for (UUID other : last.clusters()) {
            if (!other.equals(own) && node.orElseThrow().hasLeft(other)) {
                provider.forgetCluster(other);
            }
        }
        read();
    }

    /** A mock or proxy that is older than the method returns null. */
    private void read() {
        backup = Objects.requireNonNullElse(provider.rememberedBackup(), Optional.empty());
        last = Objects.requireNonNullElse(provider.history(), History.NONE);
    }

    /** Deregisters the node. It may be the last member, and the entry of its cluster may have been deleted since it has looked. */
    public void close() throws IOException {
        Optional<UUID> own = node.flatMap(Node::clusterWithFiles);
        try {
            if (own.isPresent()) {
                provider.rememberCluster(own.get());
            }
            rememberBackup(backup.filter(known -> !ownBackup().equals(Optional.of(known))));
        } finally {
            provider.nodeCloses();
        }
    }
}
