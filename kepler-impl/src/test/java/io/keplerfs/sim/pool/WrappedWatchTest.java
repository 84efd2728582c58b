package io.keplerfs.sim.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.files.VirtualCluster;
import io.keplerfs.folder.PrefixWatch;
import io.keplerfs.nio.Intercepted;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class WrappedWatchTest {
    private final VirtualCluster cluster = new VirtualCluster(3, FormatLevel.NEWEST);

    /** The thread that asks for a page runs the cluster, while the other thread waits. */
    @Test
    void aWatchSeesItsFileThroughAWrapperThatChangesKeys() throws IOException {
        AtomicInteger pages = new AtomicInteger();
        Intercepted inVirtualTime = (name, arguments, call) -> {
            assertThat(pages.incrementAndGet()).as("pages until the event").isLessThan(10);
            return CompletableFuture.completedFuture(cluster.await((CompletableFuture<?>) call.run()));
        };
        Bucket tenant = Tenant.of(inVirtualTime.wrapInner(cluster.node(1).bucket()));
        PrefixWatch inbox = new PrefixWatch(tenant, "inbox/");
        String cursor = inbox.cursorOfNow();
        cluster.put(2, "inbox/of-another", new byte[1]);
        cluster.put(2, Tenant.FOLDER + "inbox/order", new byte[1]);

        List<String> seen = new ArrayList<>();
        inbox.follow(Optional.of(cursor), change -> {
            seen.add(change.key());
            return false;
        });

        assertThat(seen).containsExactly("inbox/order");
    }
}
