package io.keplerfs.spring.moves;

import com.google.common.hash.Hashing;
import com.google.common.hash.HashingInputStream;
import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerException;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.text.Escapes;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.io.Resource;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.jdbc.BadSqlGrammarException;

/**
 * Compares each row with its old content once. Instances without KeplerFS may write that at any time, and nothing shows whether one still
 * runs. So rows with a key count too, and a later pass corrects what this one has raced with. Confined to the thread of its move.
 *
 * <p>A key <i>stands for</i> the old content from which it was {@linkplain MoveRow moved}, or beside which it was {@linkplain SeenUploads
 * seen}. A row without a key stands for none. The first line that fits decides:
 *
 * <pre>
 * the key stands for the present old content          nothing changes
 * an upload has the bytes of the old content          the key stands for that from now on
 * an upload that stands for nothing, no old content   the same
 * an upload that stands for nothing                   a conflict, because either may be later. Both stay
 * no old content                                      the key goes, if {@link Removals} agrees
 * otherwise                                           the old content is stored, and its key replaces the one that was read
 * </pre>
 *
 * <p>A file is stored before its row gets the key, and one file at a time. So a crash leaves at most one file without a row.
 */
final class MovePass {
    /** The hash of no content. */
    private static final long NONE = 0;

    private static final int MOST_LOGGED = 10;

    private static final Logger log = LoggerFactory.getLogger(MovePass.class);

    private final MovePlan plan;
    private final MoveTable table;
    private final Bucket files;
    private final MoveRunner.Storage storage;
    private final SeenUploads uploads;
    private final MoveProgress progress;

    /** The first rows that have lost their old content. */
    private final List<MoveRow> emptied = new ArrayList<>();

    private long emptiedCount;
    private long intact;
    private long differing;
    private long failures;
    private long conflicts;

    MovePass(MovePlan plan, Bucket files, MoveRunner.Storage storage, SeenUploads uploads, MoveProgress progress) {
        this.plan = plan;
        this.table = new MoveTable(plan);
        this.files = files;
        this.storage = storage;
        this.uploads = uploads;
        this.progress = progress;
    }

    /** Returns whether it has seen all rows, and each had its right file already. */
    boolean run(Removals removals, BooleanSupplier mayGoOn) throws KeplerException {
        progress.beginPass(table.count());
        List<MoveRow> rows = table.after(Optional.empty());
        for (; !rows.isEmpty(); rows = table.after(Optional.of(rows.get(rows.size() - 1)))) {
            for (MoveRow row : rows) {
                if (!mayGoOn.getAsBoolean()) {
                    return false;
                }
                tryRow(row, mayGoOn);
            }
        }
        uploads.save();
        conclude(removals.judge(emptied, intact));
        progress.endPass(failures, conflicts);
        return differing + emptiedCount + failures + conflicts == 0;
    }

    private void tryRow(MoveRow row, BooleanSupplier mayGoOn) {
        try {
            if (settle(row)) {
                progress.countSettled();
            }
        } catch (InvalidDataAccessApiUsageException | BadSqlGrammarException ofEveryRow) {
            throw ofEveryRow;
        } catch (Exception failure) {
            if (failure instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            failures++;
            if (mayGoOn.getAsBoolean()) {
                progress.showFailures(failures, failure);
                warn(failures, row, "could not be moved: " + failure);
            }
        }
    }

    /** Returns whether the row has its right file now. */
    private boolean settle(MoveRow row) throws Exception {
        Optional<String> upload =
                row.presentKey().filter(key -> row.movedContent().isEmpty());
        Optional<Long> known =
                upload.isPresent() ? uploads.recall(row) : row.movedContent().or(() -> Optional.of(NONE));
        Resource old = plan.content().open(row.columns());
        if (old != null && upload.isPresent() && known.orElse(NONE) == NONE && !old.exists()) {
            return true; // It proves nothing for later, because a directory may only be missing on this instance.
        }
        long content = old == null ? NONE : hashOf(old.getInputStream());
        if (known.equals(Optional.of(content))) {
            intact += content == NONE ? 0 : 1;
            return true;
        } else if (upload.isPresent() && (content == NONE ? known.isEmpty() : content == hashOfFile(upload.get()))) {
            uploads.remember(row, content);
            return true;
        } else if (known.isEmpty()) {
            warn(++conflicts, row, "is an upload, but the row has other old content. Clear either that or the key");
            return false;
        } else if (content == NONE) {
            if (emptiedCount++ <= Removals.MOST) {
                emptied.add(row);
            }
            return false;
        }
        differing++;
        return move(row, content);
    }

    private long hashOfFile(String key) throws IOException {
        return hashOf(files.snapshot(key, GetOptions.defaults()).stream());
    }

    private static long hashOf(InputStream content) throws IOException {
        try (HashingInputStream hashing = new HashingInputStream(Hashing.sha256(), content)) {
            hashing.transferTo(OutputStream.nullOutputStream());
            return hashing.hash().asLong();
        }
    }

    /** The key needs the hash first, so this reads the content again. Returns false if that or the row has changed meanwhile. */
    private boolean move(MoveRow row, long hash) throws Exception {
        Resource old = plan.content().open(row.columns());
        if (old == null) {
            return false;
        }
        long size = expectedSize(row, old);
        FileInfo stored;
        boolean isSame;
        try (HashingInputStream content = new HashingInputStream(Hashing.sha256(), old.getInputStream())) {
            stored = storage.store(
                    plan.folder().prefix() + row.prefixFor(hash),
                    Objects.toString(row.columns().get("file_name"), old.getFilename()),
                    Objects.toString(row.columns().get("content_type"), null),
                    content);
            isSame = content.hash().asLong() == hash;
        }
        AtomicBoolean mayHaveRow = new AtomicBoolean();
        try {
            if (isSame && stored.sizeBytes() != size) {
                throw new IOException("its content has " + stored.sizeBytes() + " bytes instead of " + size);
            }
            mayHaveRow.set(isSame && replaceKey(row, stored.key(), () -> mayHaveRow.set(true)));
            return mayHaveRow.get();
        } finally {
            if (!mayHaveRow.get()) {
                discard(stored);
            }
        }
    }

    /** Another row may share the former file, so a sweep decides about that. */
    private boolean replaceKey(MoveRow row, @Nullable String key, Runnable beforeCommit) {
        boolean isReplaced = table.setKey(row, key, beforeCommit);
        if (isReplaced) {
            progress.countMoved();
            row.presentKey().ifPresent(former -> {
                log.info(
                        "the row {} of {} has given up {}, because its old content has {}",
                        Escapes.visible(row.id()),
                        plan.table(),
                        Escapes.visible(UploadPath.withoutName(former)),
                        key == null ? "gone" : "changed");
                storage.giveUp(former);
            });
        }
        return isReplaced;
    }

    private void conclude(Removals.Verdict verdict) {
        for (MoveRow row : emptied) {
            if (verdict == Removals.Verdict.FOLLOW && replaceKey(row, null, () -> {})) {
                progress.countSettled();
            } else if (verdict == Removals.Verdict.DOUBT) {
                warn(
                        ++conflicts,
                        row,
                        "stays, because too many rows have lost their old content to take that for removals");
            }
        }
        conflicts += emptiedCount - emptied.size();
    }

    /** To tell its length, a resource around an open stream would use that up. */
    private static long expectedSize(MoveRow row, Resource old) throws IOException {
        if (row.columns().get("file_size") instanceof Number size) {
            return size.longValue();
        } else if (old.isOpen()) {
            throw new IOException(
                    "the size of a stream is unknown. Add the column file_size with FileMove.withColumns");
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

    /** It names only the id, because the other columns may have the name of a user's file. */
    private void warn(long number, MoveRow row, String what) {
        if (number <= MOST_LOGGED) {
            log.warn("the file of the row {} of {} {}", Escapes.visible(row.id()), plan.table(), Escapes.visible(what));
        }
    }
}
