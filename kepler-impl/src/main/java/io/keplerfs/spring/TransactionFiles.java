package io.keplerfs.spring;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.DeleteResult;
import io.keplerfs.Deletion;
import io.keplerfs.KeplerException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.text.Escapes;
import io.keplerfs.values.VersionId;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Remembers the files that one transaction has stored or wants deleted, and deletes those that no row needs when it ends. In doubt, a
 * file stays. The thread of the transaction owns it. Loading this class needs spring-tx.
 */
final class TransactionFiles implements TransactionSynchronization {
    private static final Logger log = LoggerFactory.getLogger(TransactionFiles.class);

    /** What the database has done with the rows that belong to a file. */
    private enum Outcome {
        COMMITTED,
        ROLLED_BACK,
        UNKNOWN
    }

    private static final class Pending {
        final Bucket bucket;
        final Deletion deletion;
        final Outcome deleteIf;

        /** Whether a sweep removes the file if it stays needlessly. */
        final boolean isSwept;

        /** Whether another transaction of this thread may have committed the key. It is noted only for a swept file. */
        boolean mayHaveOtherRow;

        /** The outcome for this file if the transaction commits. A rollback to a savepoint changes it. */
        Outcome atCommit = Outcome.COMMITTED;

        Pending(Bucket bucket, Deletion deletion, Outcome deleteIf, boolean isSwept) {
            this.bucket = bucket;
            this.deletion = deletion;
            this.deleteIf = deleteIf;
            this.isSwept = isSwept;
        }
    }

    private final List<Pending> files = new ArrayList<>();

    /** A savepoint that is missing here is older than all files. */
    private final IdentityHashMap<Object, Integer> filesBeforeSavepoint = new IdentityHashMap<>();

    private final TransactionChecks checks = new TransactionChecks();

    private TransactionFiles() {}

    /** False also where Spring only calls back and each statement commits by itself, as under {@code NOT_SUPPORTED}. */
    static boolean isInTransaction() {
        return TransactionSynchronizationManager.isSynchronizationActive()
                && TransactionSynchronizationManager.isActualTransactionActive();
    }

    /**
     * Keeps a file if a transaction is open whose end Spring will not report, as with {@code SYNCHRONIZATION_NEVER}.
     *
     * @return false if there is no such transaction. That includes {@code afterCompletion}, where the transaction has ended
     */
    static boolean keepIfUnreported(Bucket bucket, String key) {
        boolean isUnreported = !TransactionSynchronizationManager.isActualTransactionActive()
                && BoundResources.all().stream().anyMatch(BoundResources::mayChangeRows);
        if (isUnreported) {
            warn(bucket, Deletion.of(key), "Spring will not report the end of its transaction");
        }
        return isUnreported;
    }

    static void removeAfterRollback(Bucket bucket, String key, VersionId version, boolean isSwept) {
        current().add(new Pending(bucket, Deletion.ofVersion(key, version), Outcome.ROLLED_BACK, isSwept));
    }

    /** Deletes only the present version, because a later one may belong to another row. */
    static void deleteAfterCommit(Bucket bucket, String key) throws KeplerException {
        if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
            // JPA drops the changes of such a transaction without an error, and Spring reports a commit.
            throw new IllegalStateException("cannot delete " + describe(bucket, key)
                    + " in a read-only transaction, because its row would stay. Remove readOnly from the transaction");
        }
        bucket.find(key).ifPresent(file -> {
            Deletion deletion = Deletion.of(key).withOptions(DeleteOptions.ifMatch(file.etag()));
            current().add(new Pending(bucket, deletion, Outcome.COMMITTED, /* isSwept= */ false));
        });
    }

    private void add(Pending file) {
        files.add(file);
        checks.fileAdded();
        if (file.deleteIf == Outcome.COMMITTED) {
            checks.deleteAdded();
        }
    }

    /** Spring suspends the synchronizations along with their transaction, so {@code REQUIRES_NEW} gets an instance of its own. */
    private static TransactionFiles current() {
        for (TransactionSynchronization registered : TransactionSynchronizationManager.getSynchronizations()) {
            if (registered instanceof TransactionFiles found) {
                return found;
            }
        }
        TransactionFiles created = new TransactionFiles();
        TransactionSynchronizationManager.registerSynchronization(created);
        TransactionSynchronizationManager.registerSynchronization(created.checks);
        return created;
    }

    @Override
    public void suspend() {
        files.forEach(file -> file.mayHaveOtherRow = file.isSwept);
    }

    @Override
    public void savepoint(Object savepoint) {
        filesBeforeSavepoint.put(savepoint, files.size());
    }

    @Override
    public void savepointRollback(Object savepoint) {
        if (TransactionChecks.hasPersistenceContext()) {
            doubtAll();
        } else {
            files.subList(filesBeforeSavepoint.getOrDefault(savepoint, 0), files.size())
                    .forEach(file -> file.atCommit = Outcome.ROLLED_BACK);
        }
        if (files.stream()
                .noneMatch(file -> file.deleteIf == Outcome.COMMITTED && file.atCommit == Outcome.COMMITTED)) {
            checks.deletesUndone();
        }
    }

    @Override
    public void beforeCompletion() {
        checks.setLastMarks();
    }

    private void doubtAll() {
        files.forEach(file -> file.atCommit = Outcome.UNKNOWN);
    }

    /** Unlike {@code afterCommit}, this also runs if an earlier callback has thrown. */
    @Override
    public void afterCompletion(int status) {
        if (status == STATUS_COMMITTED
                && files.stream().anyMatch(file -> file.atCommit == file.deleteIf)
                && !checks.isCommitCertain()) {
            doubtAll();
        }
        Outcome withoutCommit =
                status == STATUS_ROLLED_BACK && checks.isRollbackCertain() ? Outcome.ROLLED_BACK : Outcome.UNKNOWN;
        Map<Bucket, List<Deletion>> due = new LinkedHashMap<>();
        for (Pending file : files) {
            Outcome outcome = status == STATUS_COMMITTED ? file.atCommit : withoutCommit;
            if (outcome == file.deleteIf && !file.mayHaveOtherRow) {
                due.computeIfAbsent(file.bucket, bucket -> new ArrayList<>()).add(file.deletion);
            } else if (outcome == Outcome.UNKNOWN && !file.isSwept) {
                warn(file.bucket, file.deletion, "the outcome of its transaction is unknown");
            }
        }
        due.forEach(TransactionFiles::delete);
    }

    /** The transaction has ended, so a failure can only be logged. */
    private static void delete(Bucket bucket, List<Deletion> deletions) {
        try {
            for (DeleteResult result : bucket.deleteBatch(deletions)) {
                result.failure()
                        .filter(failure -> !(failure instanceof PreconditionFailedException))
                        .ifPresent(failure -> warn(bucket, result.deletion(), "its delete has failed: " + failure));
            }
        } catch (KeplerException | RuntimeException failure) {
            deletions.forEach(deletion -> warn(bucket, deletion, "its delete has failed: " + failure));
        }
    }

    private static void warn(Bucket bucket, Deletion deletion, String reason) {
        log.warn(
                "the file {} may be unused. Delete it if no row has its key. It stays because {}",
                describe(bucket, deletion.key()),
                reason);
    }

    private static String describe(Bucket bucket, String key) {
        return bucket.name() + "/" + Escapes.visible(key);
    }
}
