package io.keplerfs.node;

import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.NodeHealth;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.CallListener;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterKeys;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.admin.MetadataBackup;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.cluster.view.policy.Candidacy;
import io.keplerfs.files.EmbeddedCluster;
import io.keplerfs.node.host.CloseStack;
import io.keplerfs.text.HostText;
import io.keplerfs.values.Measure;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.OnShutdown;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Gives the application access to its running node, and closes the node. Thread-safe. */
final class EmbeddedNode implements KeplerNode, NodeAdmin, HostedNode {
    private static final Duration READY_INTERVAL = Duration.ofMillis(50);
    private static final Duration PROGRESS_INTERVAL = Duration.ofMillis(500);

    private final NodeId id;
    private final KeplerOptions options;
    private final NodeAddress address;

    /** 0 if the node runs no S3 endpoint. */
    private final int s3Port;

    private final NodeParts parts;
    private final StartupPolling polling;
    private final EmbeddedCluster forApplication;
    private final ClusterKeys keys;
    private final HealthService health;
    private final Optional<Duration> handOverTimeout;

    private final NodeMeters meters;
    private final Backups backups;
    private final CloseStack closeStack;
    private final AtomicBoolean closing = new AtomicBoolean();
    private final AtomicBoolean closed = new AtomicBoolean();
    private final CountDownLatch end = new CountDownLatch(1);
    private volatile @Nullable Thread closer;

    EmbeddedNode(
            NodeId id,
            KeplerOptions options,
            NodeAddress address,
            int s3Port,
            NodeParts parts,
            ClusterKeys keys,
            HostedNode.Rules rules,
            NodeMeters meters,
            Backups backups,
            CloseStack closeStack) {
        this.id = id;
        this.options = options;
        this.address = address;
        this.s3Port = s3Port;
        this.parts = parts;
        this.polling = new StartupPolling(System::nanoTime, parts.views().candidacy()::hostIsReady);
        this.forApplication = parts.openToApplication(polling::noteLook);
        this.keys = keys;
        this.health = parts.health();
        this.handOverTimeout = rules.handOverTimeout().or(options::drainTimeout);
        this.meters = meters;
        this.backups = backups;
        this.closeStack = closeStack;
    }

    @Override
    public NodeId id() {
        return id;
    }

    @Override
    public String label() {
        return options.label();
    }

    @Override
    public NodeAddress address() {
        return address;
    }

    @Override
    public Optional<URI> httpUri() {
        return uri(options, address, address.httpPort());
    }

    @Override
    public Optional<URI> s3Uri() {
        return uri(options, address, s3Port);
    }

    static Optional<URI> uri(KeplerOptions options, NodeAddress address, int port) {
        if (port == 0) {
            return Optional.empty();
        }
        String host = HostText.bracketed(address.host());
        String scheme = options.httpTls().isPresent() ? "https://" : "http://";
        return Optional.of(URI.create(scheme + host + ":" + port));
    }

    @Override
    public NodeAdmin admin() {
        return this;
    }

    @Override
    public KeplerCluster cluster() {
        return forApplication;
    }

    @Override
    public ClusterKeys keys() {
        return keys;
    }

    @Override
    public MetadataBackup backup(Path to) throws IOException {
        return backups.run(to);
    }

    @Override
    public void admitNewNodes() {
        parts.proposer().proposeNow();
    }

    @Override
    public void adoptBackup() throws KeplerException {
        parts.mirroring()
                .backup()
                .orElseThrow(() -> new PreconditionFailedException("the settings of this node name no backup"))
                .orderAdoption();
    }

    @Override
    public void announceStop() {
        health.announceStop();
        hostStops();
    }

    @Override
    public void hostRunsTasks() {
        parts.views().candidacy().hostRunsTasks();
    }

    @Override
    public void hostIsReady() {
        parts.views().candidacy().hostIsReady();
    }

    @Override
    public void hostStops() {
        var unused = handOver();
    }

    private CompletableFuture<Void> handOver() {
        return parts.handOver(handOverTimeout);
    }

    @Override
    public void hostDrains(Optional<Duration> timeout) {
        if (options.ownsData()) {
            Candidacy candidacy = parts.views().candidacy();
            candidacy.use(candidacy.autopilot().with(OnShutdown.DRAIN));
        }
        awaitHandOver(parts.handOver(timeout.or(() -> handOverTimeout)));
    }

    @Override
    public Optional<String> rolloutObstacle() {
        polling.noteLook();
        return closed.get()
                ? Optional.of("the node is closed")
                : parts.rolloutObstacle().join();
    }

    @Override
    public NodeHealth health() {
        NodeHealth now =
                parts.mirroring().addTo(health(true), /* withCauses= */ true).join();
        if (now.ready()) {
            // A caller that waits only until the node is ready needs no join.
            polling.noteLook();
        }
        return now;
    }

    private NodeHealth health(boolean withRedundant) {
        return healthAsync(withRedundant).join();
    }

    private CompletableFuture<NodeHealth> healthAsync(boolean withRedundant) {
        return closed.get()
                ? CompletableFuture.completedFuture(new NodeHealth(false, false, 0, false, "the node is closed", ""))
                : health.health(withRedundant);
    }

    @Override
    public List<Measure> measures() {
        // The gateway's cluster needs no thread of the application's callback executor.
        EmbeddedCluster cluster = parts.cluster().forGateway();
        return meters.measures(
                healthAsync(true), cluster.statusAsync(), cluster.mirrors().listAsync(), cluster.usageMeasures());
    }

    @Override
    public void addCallListener(CallListener listener) {
        meters.calls().listeners.add(Objects.requireNonNull(listener, "listener"));
    }

    @Override
    public void removeCallListener(CallListener listener) {
        meters.calls().listeners.remove(listener);
    }

    @Override
    public boolean awaitReady(Duration timeout) throws InterruptedException {
        return await(() -> health(false).ready(), timeout);
    }

    @Override
    public boolean awaitRedundant(int members, Duration timeout) throws InterruptedException {
        hostIsReady();
        return await(() -> health.owners() >= members && health(true).redundant(), timeout);
    }

    private boolean await(BooleanSupplier condition, Duration timeout) throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.NANOSECONDS.convert(timeout);
        while (!condition.getAsBoolean()) {
            long left = deadline - System.nanoTime();
            if (left <= 0 || closed.get()) {
                return false;
            }
            TimeUnit.NANOSECONDS.sleep(Math.min(left, READY_INTERVAL.toNanos()));
        }
        return true;
    }

    @Override
    public void drain(LongConsumer progress) throws KeplerException, InterruptedException {
        if (options.ownsData() && !withdrawsAsCandidate()) {
            ClusterViews views = ClusterAdmin.of(cluster()).views();
            views.drain(id);
            for (ViewStatus now = views.status(); !now.hasHandedOver(id, label()); now = views.status()) {
                now.members().stream()
                        .filter(member -> member.id().equals(id))
                        .forEach(self -> progress.accept(Math.max(0, self.leftToHandOver())));
                pauseUnlessClosed();
            }
        } else {
            while (!closed.get() && health.hasUniqueData()) {
                progress.accept(1);
                pauseUnlessClosed();
            }
        }
        progress.accept(0);
    }

    /** A node that has yet to join has nothing to drain, and only has to stay out. */
    private boolean withdrawsAsCandidate() throws UnavailableException, InterruptedException {
        Candidacy candidacy = parts.views().candidacy();
        if (candidacy.isCandidate() && !candidacy.wasMember()) {
            candidacy.close();
            while (candidacy.mayBeJoining()) {
                pauseUnlessClosed();
            }
        }
        return candidacy.isCandidate() && !candidacy.wasMember();
    }

    private void pauseUnlessClosed() throws UnavailableException, InterruptedException {
        if (closed.get()) {
            throw new UnavailableException("node " + label() + " is not drained, because it was closed. Keep its disk");
        }
        TimeUnit.NANOSECONDS.sleep(PROGRESS_INTERVAL.toNanos());
    }

    @Override
    public void close() {
        if (closing.compareAndSet(false, true)) {
            closer = Thread.currentThread();
            try {
                closed.set(true);
                awaitHandOver(handOver());
            } finally {
                closeParts();
            }
        } else if (Thread.currentThread() != closer) {
            awaitEnd();
        }
    }

    /** An interrupt ends the wait, and so does the failure of the node. */
    private void awaitHandOver(CompletableFuture<Void> handOver) {
        CountDownLatch handedOver = new CountDownLatch(1);
        var unused = handOver.thenRun(handedOver::countDown);
        try {
            while (handedOver.getCount() > 0 && health.liveness().join().live()) {
                var unusedResult = handedOver.await(PROGRESS_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void closeParts() {
        closed.set(true);
        try {
            closeStack.close();
        } finally {
            end.countDown();
        }
    }

    /** The caller may open the data directory again, so it waits for the thread that closes this node. */
    private void awaitEnd() {
        try {
            end.await();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public String toString() {
        return "node " + label() + " at " + address;
    }
}
