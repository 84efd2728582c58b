package io.keplerfs.cli;

import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.NodeHealth;
import io.keplerfs.admin.CallListener;
import io.keplerfs.admin.ClusterKeys;
import io.keplerfs.admin.FakeCluster;
import io.keplerfs.admin.MetadataBackup;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.values.Measure;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongConsumer;

/** Stands in for a started node, and records whether it was closed. */
public final class FakeNode implements KeplerNode, NodeAdmin {
    private static final int ANY_FREE_PORT = 23456;

    private final KeplerOptions options;
    private final KeplerCluster cluster;
    private final boolean ready;
    private final AtomicBoolean closed = new AtomicBoolean();

    public FakeNode(KeplerOptions options, KeplerCluster cluster, boolean ready) {
        this.options = options;
        this.cluster = cluster;
        this.ready = ready;
    }

    public boolean isClosed() {
        return closed.get();
    }

    @Override
    public NodeId id() {
        return FakeCluster.id(1);
    }

    @Override
    public String label() {
        return options.label();
    }

    @Override
    public NodeAddress address() {
        return new NodeAddress(
                options.advertiseHost(),
                bound(options.httpPort()),
                bound(options.gossipPort()),
                bound(options.transferPort()));
    }

    private static int bound(int port) {
        return port == 0 ? ANY_FREE_PORT : port;
    }

    @Override
    public Optional<URI> s3Uri() {
        return Optional.empty();
    }

    @Override
    public Optional<URI> httpUri() {
        return Optional.of(URI.create("http://" + options.advertiseHost() + ":" + bound(options.httpPort())));
    }

    @Override
    public NodeAdmin admin() {
        return this;
    }

    @Override
    public KeplerCluster cluster() {
        return cluster;
    }

    @Override
    public ClusterKeys keys() {
        throw new UnsupportedOperationException("a fake node has no keys");
    }

    @Override
    public NodeHealth health() {
        return new NodeHealth(true, ready, ready ? 1 : 0, ready, ready ? "" : "1 of 3 owners reachable", "");
    }

    @Override
    public void drain(LongConsumer progress) {
        progress.accept(0);
    }

    @Override
    public MetadataBackup backup(Path to) {
        throw new UnsupportedOperationException("a fake node has no metadata");
    }

    @Override
    public List<Measure> measures() {
        return List.of();
    }

    @Override
    public void addCallListener(CallListener listener) {}

    @Override
    public void removeCallListener(CallListener listener) {}

    @Override
    public void adoptBackup() {
        throw new UnsupportedOperationException("no command adopts the backup of a setting");
    }

    @Override
    public void admitNewNodes() {
        throw new UnsupportedOperationException("a fake node has no view");
    }

    @Override
    public Optional<String> rolloutObstacle() {
        return Optional.empty();
    }

    @Override
    public void announceStop() {
        throw new UnsupportedOperationException("a fake node has no health to change");
    }

    @Override
    public boolean awaitReady(Duration timeout) {
        return ready;
    }

    @Override
    public boolean awaitRedundant(int members, Duration timeout) {
        return ready;
    }

    @Override
    public void close() {
        closed.set(true);
    }
}
