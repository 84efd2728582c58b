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
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.io.Resource;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.jdbc.BadSqlGrammarException;

/**
 * Compares each row with its old content once. Instances without KeplerFS may write that at any time, and nothing shows whether one still
 * runs. So rows with a key count too, and a later pass corrects what this one has raced with. Confined to the thread of its move.
 *
 * <p>It never clears a key, and never replaces an {@linkplain MoveRow upload}. Old content that is missing may have been removed by its user,
 * cleaned up by an operator, or be out of reach of this instance, and a row does not tell which. In a <i>conflict</i>, both sides stay.
 *
 * <pre>
 * the row has   no old content                           other old content than its key stands for
 * no key        right                                    it is moved, or a conflict if the row has had a key
 * a moved key   a conflict, also if it has become empty  it is moved again
 * an upload     right, or a conflict if it had a twin    a conflict
 * </pre>
 *
 * <p>A <i>twin</i> is old content with the bytes of the upload. The {@link MoveMarks} know of twins and of former keys.
 *
 * <p>A file is stored before its row gets the key, and one file at a time. So a crash leaves at most one file without a row.
 */
final class MovePass {
    /** The hash of no content. */
    private static final long NONE = 0;

    private static final long EMPTY = Hashing.sha256().hashBytes(new byte[0]).asLong();

    private static final int MOST_LOGGED = 10;
    private static final String GONE =
            "stays, although its old content has gone. Clear the key if its user has removed it";

    /** The file may be lost, as after a restore. Or this instance has another cluster, such as that of a laptop, and must not take the row. */
    private static final String NO_FILE =
            "is missing in this cluster. If it is lost, set the key to '" + MoveRow.REQUEST + "'";

    private static final String OR_REQUEST = ", or set the key to '" + MoveRow.REQUEST + "' if it is the right file";

    private static final Logger log = LoggerFactory.getLogger(MovePass.class);

    private final MovePlan plan;
    private final MoveTable table;
    private final Bucket files;
    private final MoveRunner.Storage storage;
    private final MoveMarks marks;
    private final MoveProgress progress;

    private long differing;
    private long failures;
    private long conflicts;

    MovePass(MovePlan plan, Bucket files, MoveRunner.Storage storage, MoveMarks marks, MoveProgress progress) {
        this.plan = plan;
        this.table = new MoveTable(plan);
        this.files = files;
        this.storage = storage;
        this.marks = marks;
        this.progress = progress;
    }

    /** Returns whether it has seen all rows, and each had its right file already. */
    boolean run(BooleanSupplier mayGoOn) {
        long expected = table.count();
        long seen = 0;
        progress.beginPass(expected);
        List<MoveRow> rows = table.after(Optional.empty());
        for (; !rows.isEmpty(); rows = table.after(Optional.of(rows.get(rows.size() - 1)))) {
            for (MoveRow row : rows) {
                if (!mayGoOn.getAsBoolean()) {
                    return false;
                }
                tryRow(row, mayGoOn);
                seen++;
            }
        }
        boolean isWhole = seen >= expected || seen >= table.count();
        if (!isWhole) {
            log.warn(
                    "a pass has seen only {} of the {} rows of {}. If that recurs, the database sorts {} in another way than it"
                            + " compares them. Name an enum of MariaDB as CONCAT(column) in FileMove.withId",
                    seen,
                    expected,
                    plan.table(),
                    plan.ids());
        }
        progress.endPass(failures, conflicts);
        return isWhole && differing + failures + conflicts == 0;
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
        Resource old = plan.content().open(row.columns());
        long content = old == null || (row.isUpload() && !old.exists()) ? NONE : hashOf(old.getInputStream());
        if (row.presentKey().isEmpty()) {
            if (content == NONE) {
                return true;
            }
            return marks.has(row.hashOfId())
                    ? conflict(row, "has lost its key, but not its old content. Clear that" + OR_REQUEST)
                    : move(row, content);
        } else if (content != NONE) {
            marks.add(row.hashOfId());
        }
        if (row.isUpload()) {
            return compareUpload(row, content);
        } else if (row.movedContent().equals(Optional.of(content))) {
            return files.exists(row.presentKey().orElseThrow()) || conflict(row, NO_FILE);
        } else if (content == NONE || (content == EMPTY && !row.isRequest())) {
            return conflict(row, GONE);
        }
        return move(row, content);
    }

    private boolean compareUpload(MoveRow row, long content) throws IOException {
        if (content == NONE) {
            return !marks.has(row.hashWithKey()) || conflict(row, GONE);
        } else if (content != hashOf(files.snapshot(row.presentKey().orElseThrow(), GetOptions.defaults()).stream())) {
            return conflict(row, "is an upload, but the row has other old content. Clear that" + OR_REQUEST);
        }
        marks.add(row.hashWithKey());
        return true;
    }

    /** Returns false, because the row is not known to be right. */
    private boolean conflict(MoveRow row, String what) {
        warn(++conflicts, row, what);
        return false;
    }

    private static long hashOf(InputStream content) throws IOException {
        try (HashingInputStream hashing = new HashingInputStream(Hashing.sha256(), content)) {
            hashing.transferTo(OutputStream.nullOutputStream());
            return hashing.hash().asLong();
        }
    }

    /** The key needs the hash first, so this reads the content again. Returns false if that or the row has changed meanwhile. */
    private boolean move(MoveRow row, long hash) throws Exception {
        differing++;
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
            mayHaveRow.set(
                    isSame && table.setKey(row, stored.key(), () -> stillHas(row, hash), () -> mayHaveRow.set(true)));
        } finally {
            if (!mayHaveRow.get()) {
                discard(stored);
            }
        }
        if (mayHaveRow.get()) {
            noteMoved(row);
        }
        return mayHaveRow.get();
    }

    /** Storing takes a while, and the removal of a file that has no key yet changes only the old content. */
    private boolean stillHas(MoveRow row, long hash) throws Exception {
        Resource old = plan.content().open(row.columns());
        return old != null && hashOf(old.getInputStream()) == hash;
    }

    /** The mark follows the commit, or a crash would leave a conflict. Another row may share the former file, so a sweep decides about that. */
    private void noteMoved(MoveRow row) throws KeplerException {
        progress.countMoved();
        row.presentKey().filter(key -> !row.isRequest()).ifPresent(former -> {
            log.info(
                    "the row {} of {} has given up {}, because its old content has changed",
                    Escapes.visible(row.id()),
                    plan.table(),
                    Escapes.visible(UploadPath.withoutName(former)));
            storage.giveUp(former);
        });
        marks.add(row.hashOfId());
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
