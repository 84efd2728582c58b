package io.keplerfs.nio;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.text.ReservedKeys;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Gives a test several file systems on one new bucket, in virtual time. The node runs for the whole test class. */
final class Instances implements BeforeAllCallback, AfterAllCallback {
    enum Setup {
        EMBEDDED,
        VERSIONED,
        REMOTE,
        REMOTE_VERSIONED
    }

    private final AtomicLong nanos = new AtomicLong();
    private KeplerNode node;
    private KeplerCluster remote;
    private int count;

    Bucket bucket;

    @Override
    public void beforeAll(ExtensionContext context) throws IOException {
        node = KeplerNode.start(
                TestFiles.options("a", InMemoryNetwork.create()).httpPort(0).build());
        remote = KeplerCluster.connect(node.httpUri().orElseThrow().toString());
    }

    @Override
    public void afterAll(ExtensionContext context) {
        remote.close();
        node.close();
    }

    KeplerCluster cluster() {
        return node.cluster();
    }

    /** Creates the bucket, and returns the root of its first file system. */
    Path begin(Setup setup) throws IOException {
        KeplerCluster cluster = setup == Setup.REMOTE || setup == Setup.REMOTE_VERSIONED ? remote : node.cluster();
        boolean isVersioned = setup == Setup.VERSIONED || setup == Setup.REMOTE_VERSIONED;
        bucket = TestFiles.create(cluster, "bucket-" + ++count, isVersioned ? 1 : 0);
        return next();
    }

    /** The root of a further file system. */
    Path next() {
        return next((name, arguments, call) -> call.run());
    }

    Path next(Intercepted calls) {
        return new BucketFileSystem("", calls.wrap(bucket), new VirtualEnvironment(++count, nanos)).getPath("/");
    }

    /** A file system that runs an action once, when it is about to make this call. */
    Path before(String method, TestFiles.Action action) {
        AtomicBoolean hasRun = new AtomicBoolean();
        return next((name, arguments, call) -> {
            if (name.equals(method) && !hasRun.getAndSet(true)) {
                action.run();
            }
            return call.run();
        });
    }

    /** A file system whose process is killed when it is about to make this call. */
    Path killedBefore(String method) {
        AtomicBoolean isKilled = new AtomicBoolean();
        return next((name, arguments, call) -> {
            if (name.equals(method) || isKilled.get()) {
                isKilled.set(true);
                throw new Intercepted.Killed();
            }
            return call.run();
        });
    }

    /** Time passes for all file systems, but only the one that pauses renews its leases. */
    static VirtualEnvironment timeOf(Path path) {
        return (VirtualEnvironment)
                BucketPath.of(path).getFileSystem().repeats().environment();
    }

    List<String> keys() {
        return TestFiles.keysOf(bucket);
    }

    /** As a client that makes the bucket equal to a local directory. */
    void deleteUnknownKeys() throws IOException {
        for (FileInfo file : bucket.list(ReservedKeys.DIRECTORY)) {
            bucket.delete(file.key());
        }
    }
}
