package io.keplerfs.spring.moves;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
import io.keplerfs.text.Escapes;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.io.Resource;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.jdbc.BadSqlGrammarException;

/**
 * Tries each row without a key once. A file is stored before its row gets the key, and one file at a time. So a crash leaves at most one
 * file without a row. Confined to the thread of its move.
 */
final class MovePass {
    /** So many rows are in memory at once. */
    private static final int PORTION = 1000;

    /** Each portion must read past the rows that have failed. With so many, the cause is hardly in the rows. */
    private static final int MOST_SKIPPED = 100_000;

    private static final int MOST_LOGGED = 10;

    private static final Logger log = LoggerFactory.getLogger(MovePass.class);

    private final MovePlan plan;
    private final MoveTable table;
    private final Bucket files;
    private final MoveRunner.Storage storage;
    private final MoveProgress progress;

    /** The hashes of the rows that have failed, and that the query therefore still returns. */
    private final Set<Long> skipped = new HashSet<>();

    private long failures;

    MovePass(MovePlan plan, Bucket files, MoveRunner.Storage storage, MoveProgress progress) {
        this.plan = plan;
        this.table = new MoveTable(plan);
        this.files = files;
        this.storage = storage;
        this.progress = progress;
    }

    /** Returns the number of rows that have failed. */
    long run(BooleanSupplier mayGoOn) {
        Set<Long> lastSettled = new HashSet<>();
        while (mayGoOn.getAsBoolean() && skipped.size() < MOST_SKIPPED) {
            List<Map<String, Object>> rows =
                    table.first(PORTION + skipped.size(), row -> !skipped.contains(hashOf(row)));
            if (rows.isEmpty()) {
                break;
            } else if (rows.stream().map(MovePass::hashOf).anyMatch(lastSettled::contains)) {
                throw new InvalidDataAccessApiUsageException(
                        "the query still returns a row after its update. Give both the same condition, such as photo IS NULL");
            }
            lastSettled.clear();
            for (int next = 0; next < rows.size() && mayGoOn.getAsBoolean(); next++) {
                (tryRow(rows.get(next), mayGoOn) ? lastSettled : skipped).add(hashOf(rows.get(next)));
            }
        }
        return failures;
    }

    /** A binary id is an array, which equals no other. */
    private static long hashOf(Map<String, Object> row) {
        return Hashing.murmur3_128()
                .hashString(Arrays.deepToString(row.values().toArray()), UTF_8)
                .asLong();
    }

    /** Returns whether the row is settled, because it has got the key or has changed meanwhile. */
    private boolean tryRow(Map<String, Object> row, BooleanSupplier mayGoOn) {
        try {
            if (move(row)) {
                progress.countMoved();
            }
            return true;
        } catch (InvalidDataAccessApiUsageException | BadSqlGrammarException ofEveryRow) {
            throw ofEveryRow;
        } catch (Exception failure) {
            if (failure instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            if (mayGoOn.getAsBoolean()) {
                progress.showFailures(++failures, failure);
                if (failures <= MOST_LOGGED) {
                    // The other columns may have the name of a user's file.
                    String id =
                            Arrays.deepToString(row.values().stream().limit(1).toArray());
                    log.warn(
                            "the file of the row {} could not be moved to {}: {}",
                            Escapes.visible(id),
                            plan.folder(),
                            Escapes.visible(failure.toString()));
                }
            }
            return false;
        }
    }

    private boolean move(Map<String, Object> row) throws Exception {
        Resource old = Objects.requireNonNull(plan.content().open(row), "the function has returned no content");
        long size = expectedSize(row, old);
        FileInfo stored;
        try (InputStream content = old.getInputStream()) {
            stored = storage.store(
                    Objects.toString(row.get("file_name"), old.getFilename()),
                    Objects.toString(row.get("content_type"), null),
                    content);
        }
        AtomicBoolean mayHaveRow = new AtomicBoolean();
        try {
            if (stored.sizeBytes() != size) {
                throw new IOException("its content has " + stored.sizeBytes() + " bytes instead of " + size);
            }
            mayHaveRow.set(table.setKey(row, stored.key(), () -> mayHaveRow.set(true)));
            return mayHaveRow.get();
        } finally {
            if (!mayHaveRow.get()) {
                discard(stored);
            }
        }
    }

    /** To tell its length, a resource around an open stream would use that up. */
    private static long expectedSize(Map<String, Object> row, Resource old) throws IOException {
        if (row.get("file_size") instanceof Number size) {
            return size.longValue();
        } else if (old.isOpen()) {
            throw new IOException("the size of a stream is unknown. Add the column file_size to the query");
        }
        return old.contentLength();
    }

    /** Nobody else has seen this key. */
    private void discard(FileInfo stored) {
        try {
            var unused = files.delete(stored.key());
        } catch (KeplerException failure) {
            log.info("{} got no row, and stays as unclaimed: {}", stored.key(), failure.toString());
        }
    }
}
