package io.keplerfs.files.write;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.files.format.Manifest;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a small file the form in which it is stored. Thread-safe.
 *
 * <p>All owners must hold the same value for one ballot, so the coordinator compresses, once. It does so after any encryption: the size
 * of compressed plain text would tell something about it.
 */
public final class InlineCompression {
    private static final Logger log = LoggerFactory.getLogger(InlineCompression.class);

    private final OptionalInt fromBytes;
    private final Supplier<FormatLevel> level;
    private final Executor workers;
    private final AtomicBoolean warnedOfLevel = new AtomicBoolean();

    /** @param fromBytes size of the smallest file to compress. Empty if compression is off */
    public InlineCompression(OptionalInt fromBytes, Supplier<FormatLevel> level, Executor workers) {
        this.fromBytes = fromBytes;
        this.level = level;
        this.workers = workers;
    }

    /** Completes at once unless the content is worth a try. */
    CompletableFuture<Manifest.Inline> toStore(Manifest.Inline content) {
        FormatLevel now = level.get();
        Manifest.Inline plain = content.at(now);
        if (fromBytes.isEmpty() || plain.sizeBytes() < fromBytes.getAsInt() || !plain.mayShrink()) {
            return completedFuture(plain);
        } else if (now.has(FormatLevel.THREE)) {
            return CompletableFuture.supplyAsync(plain::compressed, workers);
        } else if (!warnedOfLevel.getAndSet(true)) {
            log.warn(
                    "COMPRESS waits for format level 3, and the cluster has level {}. Small files are stored uncompressed until then. See 'kepler upgrade'",
                    now.number());
        }
        return completedFuture(plain);
    }
}
