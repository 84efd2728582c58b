package io.keplerfs.node;

import io.keplerfs.BucketSettings;
import io.keplerfs.Credentials;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.KeplerProvider;
import io.keplerfs.Notes;
import io.keplerfs.backend.disk.DiskStore;
import io.keplerfs.backend.memory.MemoryNetwork;
import io.keplerfs.backend.memory.MemoryStore;
import io.keplerfs.backend.swim.SwimMembership;
import io.keplerfs.backend.tcp.TcpTransport;
import io.keplerfs.base.async.ClusterTime;
import io.keplerfs.base.rules.BucketRules;
import io.keplerfs.base.rules.CopyGrants;
import io.keplerfs.base.s3.S3Names;
import io.keplerfs.client.RemoteCluster;
import io.keplerfs.node.host.IdRandom;
import io.keplerfs.node.host.NodeThreads;
import io.keplerfs.node.host.OptionalLibrary;
import io.keplerfs.node.host.RequiredLibraries;
import io.keplerfs.spi.Membership;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.Transport;
import java.io.IOException;
import java.net.URI;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/** Starts nodes and connects clients for kepler-api. {@link java.util.ServiceLoader} finds this class. */
public final class NodeProvider implements KeplerProvider {
    @Override
    public KeplerNode start(KeplerOptions options) throws IOException {
        RequiredLibraries.check();
        return new NodeStartup(options).start();
    }

    @Override
    public KeplerCluster connect(List<URI> gateways, Credentials credentials) {
        RequiredLibraries.check();
        if (!OptionalLibrary.OKHTTP.isUsable()) {
            throw new IllegalStateException("the remote client cannot start, because OkHttp is missing or too old. "
                    + OptionalLibrary.OKHTTP.advice());
        }
        NodeThreads threads = new NodeThreads("client");
        return RemoteCluster.connect(
                gateways,
                credentials,
                threads.of("remote"),
                threads.of("callback"),
                System::nanoTime,
                new IdRandom(new SecureRandom()));
    }

    @Override
    public Store diskStore(Store.Local local) throws IOException {
        RequiredLibraries.check();
        return DiskStore.open(Backends.diskOptions(local, new SecureRandom()));
    }

    @Override
    public Transport tcpTransport() {
        return new TcpTransport(System::nanoTime, new SecureRandom(), Optional.empty());
    }

    @Override
    public Membership gossipMembership() {
        return new SwimMembership(System::nanoTime, new SecureRandom(), Optional.empty());
    }

    @Override
    public UnaryOperator<Notes> notesOfCopies(
            String sourceName, BucketSettings source, String targetName, BucketSettings target, boolean hasSameKey) {
        return CopyGrants.between(sourceName, source, targetName, target, hasSameKey);
    }

    @Override
    public BucketSettings guardedSettings(BucketSettings source, BucketSettings target) {
        return CopyGrants.guarded(source, target);
    }

    @Override
    public BucketSettings withDenialsOf(
            String sourceName, BucketSettings source, String targetName, BucketSettings target) {
        return CopyGrants.withDenialsOf(sourceName, source, targetName, target);
    }

    @Override
    public boolean lacksDenialOfReads(
            String sourceName, BucketSettings source, String targetName, BucketSettings target) {
        return CopyGrants.lacksDenialOfReads(sourceName, source, targetName, target);
    }

    @Override
    public Set<String> protectiveNotes(BucketSettings bucket) {
        return BucketRules.of(bucket).protectiveNotes();
    }

    @Override
    public Notes withoutMalformedTags(Notes notes) {
        return S3Names.withoutMalformedTags(notes);
    }

    @Override
    public Notes withDefaultRetention(BucketSettings bucket, Notes notes, Instant written) {
        return BucketRules.of(bucket).withDefaultRetention(notes, written);
    }

    @Override
    public InMemoryNetwork inMemoryNetwork() {
        RequiredLibraries.check();
        ClusterTime time = new ClusterTime(System::nanoTime, System.currentTimeMillis());
        return new MemoryNetwork(new SecureRandom(), id -> new MemoryStore(id, Runnable::run, time::millis));
    }
}
