package io.keplerfs.node.salvage;

import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.backend.disk.DiskStore;
import io.keplerfs.backend.disk.directory.DiskOptions;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.node.host.NodeThreads;
import io.keplerfs.spi.Store;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.UUID;
import java.util.concurrent.CompletionException;

/**
 * Makes and recognizes the data directory of a restore drill. Its node is a cluster of its own, and has no network for other
 * nodes. Otherwise the real cluster would merge with it, and take its old files for new ones.
 *
 * <p>The mark is a setting of the store, so nobody can copy the files without it.
 *
 * <p>The setting is named {@code drill}, and has the byte 1.
 */
public final class RestoreDrill {
    /** No real node starts in the directory by accident, because a directory refuses every label but its own. */
    private static final String LABEL = "drill";

    private static final String SETTING = "drill";

    private RestoreDrill() {}

    /** Whether this store is that of a drill. */
    public static boolean isMarked(Store.Snapshot tables) {
        return tables.setting(SETTING).isPresent();
    }

    /**
     * Starts the node of a drill, without any port.
     *
     * @param directory empty, missing, or that of a drill
     */
    static KeplerNode start(Path directory) throws IOException {
        SecureRandom random = new SecureRandom();
        DiskOptions options = new DiskOptions(
                directory,
                LABEL,
                true,
                new NodeThreads(LABEL).of("disk"),
                1,
                () -> new UUID(random.nextLong(), random.nextLong()),
                System::currentTimeMillis);
        try (DiskStore store = DiskStore.open(options)) {
            if (!store.write(RestoreDrill::markIfUnused).join()) {
                throw new IOException("it is the data directory of a node");
            }
        } catch (IOException | CompletionException refused) {
            throw new IOException(
                    "a drill needs a new directory, and cannot be made in " + directory + ": " + refused.getMessage(),
                    refused);
        }
        return KeplerNode.start(KeplerOptions.local(LABEL, directory).build());
    }

    private static boolean markIfUnused(Store.Transaction tables) {
        if (Views.memberSince(tables) == 0 && tables.hasNoRegisters()) {
            tables.putSetting(SETTING, new byte[] {1});
        }
        return isMarked(tables);
    }
}
