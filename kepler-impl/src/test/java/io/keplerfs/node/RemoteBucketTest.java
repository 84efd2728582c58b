package io.keplerfs.node;

import io.keplerfs.BucketContract;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** A bucket over HTTP, of a node that was started with one line. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("long")
class RemoteBucketTest extends BucketContract {
    private KeplerNode node;
    private KeplerCluster remote;

    @BeforeAll
    void start(@TempDir Path directory) throws IOException {
        node = KeplerNode.start(KeplerOptions.local("a", directory).httpPort(0).build());
        remote = KeplerCluster.connect(node.httpUri().orElseThrow().toString());
    }

    @AfterAll
    void close() {
        remote.close();
        node.close();
    }

    @Override
    protected KeplerCluster cluster() {
        return remote;
    }
}
