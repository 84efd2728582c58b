package io.keplerfs.cluster.autopilot;

import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewAdmin;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers that the drain of this node belongs to a stop, and cancels it at the next start. The drain of an operator continues after a
 * restart. Confined to the loop, except where a method says otherwise.
 *
 * <pre>
 * setting "drain of a stop":  u8 1, or no bytes
 * </pre>
 */
public final class DrainOfStop {
    private static final String SETTING = "drain of a stop";
    private static final Duration RETRY = Duration.ofMillis(500);
    private static final Logger log = LoggerFactory.getLogger(DrainOfStop.class);

    private final Loop loop;
    private final NodeId self;
    private final Store store;
    private final Views views;
    private final ViewAdmin admin;
    /** Whether an earlier run has asked for a drain that may still be in force. */
    private boolean isInherited;

    /** Reads the store, so do not call it on the loop. */
    public DrainOfStop(Store store, ViewAdmin admin) {
        this.loop = admin.loop();
        this.self = store.nodeId();
        this.store = store;
        this.views = admin.views();
        this.admin = admin;
        this.isInherited = store.read(tables -> tables.setting(SETTING)
                        .filter(bytes -> bytes.length > 0)
                        .isPresent())
                .join();
    }

    /** Call it before a stop asks for its drain. Completes on the loop. Never fails, because a node with a bad disk should drain too. Thread-safe. */
    public CompletableFuture<Void> remember() {
        return CompletableFuture.supplyAsync(this::mark, loop::execute).thenCompose(loop::onLoop);
    }

    private CompletableFuture<Void> mark() {
        isInherited = false;
        boolean owns = views.ownership()
                .filter(known -> known.newest().owners().contains(self))
                .isPresent();
        return owns ? write(new byte[] {1}) : CompletableFuture.completedFuture(null);
    }

    /** Lets this node own data again, if it was removed or its last stop has left a drain. Call it once. */
    public void start() {
        View stored = views.ownership().map(Ownership::newest).orElse(null);
        if (!isInherited || stored == null) {
            if (stored != null && stored.departed().contains(self)) {
                views.candidacy().whenStable(admin::rejoin);
            }
        } else if (stored.has(self)) {
            // A voter may have accepted the drain as the next view, which any later proposal would then complete.
            admin.proposer().endEpoch(stored.epoch());
            cancelAfter(stored.epoch());
        } else {
            views.candidacy().whenStable(() -> cancelAfter(0));
        }
    }

    private void cancelAfter(long epoch) {
        if (!isInherited) {
            return;
        }
        loop.when(admin.inNewestView(() -> admin.cancelDrain(self, () -> isInherited)), (agreed, failure) -> {
            if (agreed == null || agreed.epoch() <= epoch) {
                loop.schedule(RETRY, () -> cancelAfter(epoch));
            } else if (isInherited) {
                isInherited = false;
                var unused = write(new byte[0]);
            }
        });
    }

    private CompletableFuture<Void> write(byte[] value) {
        return store.write(tables -> {
                    tables.putSetting(SETTING, value);
                    return true;
                })
                .exceptionally(failure -> {
                    log.warn("this node cannot record whether its drain belongs to a stop: {}", failure.toString());
                    return false;
                })
                .thenAccept(written -> {});
    }
}
