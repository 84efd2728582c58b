package io.keplerfs.spring;

import io.keplerfs.spring.TransactionMark.State;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import org.springframework.core.Ordered;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;

/**
 * Detects the cases in which Spring's callbacks do not say what has become of the rows of one transaction. Its thread owns it.
 *
 * <p>The database may have undone rows by itself, which a {@link TransactionMark} shows. And the rows may belong to a second transaction
 * manager. Spring calls back only for one of them, and offers no way to wait for a transaction that it has suspended.
 */
final class TransactionChecks implements TransactionSynchronization {
    /** The connections and entity managers that were bound when a file was added. */
    private final Set<Object> databases = Collections.newSetFromMap(new IdentityHashMap<>());

    /** The marks that precede the pending deletes, by bound resource. */
    private final IdentityHashMap<Object, TransactionMark> marks = new IdentityHashMap<>();

    /** The marks that directly precede the end. One that outlives the end belongs to another transaction manager. */
    private final IdentityHashMap<Object, TransactionMark> lastMarks = new IdentityHashMap<>();

    private boolean hasDeletes;
    private boolean isCompleting;
    private boolean mayBeUndone;
    private boolean hasOtherEnded;

    /** Spring's own callbacks give connections back, so this one runs before them. */
    @Override
    public int getOrder() {
        return Ordered.HIGHEST_PRECEDENCE;
    }

    void fileAdded() {
        if (!isCompleting) {
            BoundResources.all().stream()
                    .filter(held -> BoundResources.isConnection(held) || BoundResources.isEntityManager(held))
                    .forEach(databases::add);
        }
    }

    /** Marks each transaction of this thread that has no mark yet. */
    void deleteAdded() {
        if (isCompleting) {
            return;
        }
        hasDeletes = true;
        for (Object held : BoundResources.all()) {
            if (!marks.containsKey(held)) {
                Object connection = BoundResources.isConnection(held) ? held : BoundResources.hiddenConnection(held);
                if (connection != null) {
                    marks.put(held, TransactionMark.set(connection));
                }
            }
        }
    }

    /** A rollback to a savepoint has undone all deletes, and perhaps their marks. */
    void deletesUndone() {
        hasDeletes = false;
        marks.clear();
    }

    @Override
    public void savepoint(Object savepoint) {
        for (TransactionMark mark : marks.values()) {
            mark.afterSavepoint(savepoint);
        }
    }

    @Override
    public void savepointRollback(Object savepoint) {
        for (TransactionMark mark : marks.values()) {
            mark.beforeRollbackTo(savepoint);
        }
    }

    /** Unlike {@code beforeCommit}, this also runs if another {@code beforeCommit} callback has added the first file. */
    @Override
    public void beforeCompletion() {
        if (hasDeletes) {
            deleteAdded();
        }
        isCompleting = true;
        List<Object> bound = BoundResources.all();
        hasOtherEnded = !bound.containsAll(databases);
        for (Object held : bound) {
            // Hibernate answers the commit of such a transaction with a silent rollback.
            mayBeUndone |= BoundResources.isRollbackOnlyInJpa(held);
            TransactionMark mark = marks.get(held);
            if (mark != null) {
                State state = mark.check();
                mayBeUndone |= state == State.ENDED || state == State.UNKNOWN;
            }
        }
    }

    /** Call it late in {@code beforeCompletion}, when libraries such as MyBatis have unbound what has no transaction of its own. */
    void setLastMarks() {
        if (mayHaveOtherManager()) {
            for (Object held : BoundResources.all()) {
                if (BoundResources.hasJdbcTransaction(held) && BoundResources.mayChangeRows(held)) {
                    lastMarks.put(held, TransactionMark.setLast(held));
                }
            }
        }
    }

    /** A lone JDBC transaction binds one connection. An entity manager may be bound beside it for the whole web request. */
    private static boolean mayHaveOtherManager() {
        return BoundResources.all().stream()
                                .filter(held ->
                                        !BoundResources.isEntityManager(held) || BoundResources.hasJpaTransaction(held))
                                .count()
                        > 1
                || !chainCall().isEmpty();
    }

    /** Whether the commit that Spring is now reporting has made all changes of rows final. */
    boolean isCommitCertain() {
        // A chain commits a transaction only if all that ended before it have committed.
        boolean isChain = !chainCall().isEmpty();
        return !mayBeUndone && (isChain ? !hasOtherKindOfDatabase() : !hasOtherEnded) && !isOtherOpen();
    }

    /** Whether the rollback that Spring is now reporting has undone all changes of rows. */
    boolean isRollbackCertain() {
        if (!isRollbackReal()) {
            return false;
        }
        // A chain rolls back all transactions that are still open.
        return switch (chainCall()) {
            case "rollback" -> true;
            case "commit" -> !hasOtherEnded;
            default -> !hasOtherEnded && !isOtherOpen();
        };
    }

    /** Whether the transaction of another manager, which may have changed rows, has outlived this one. */
    private boolean isOtherOpen() {
        for (Object held : BoundResources.all()) {
            if (BoundResources.hasJpaTransaction(held) && BoundResources.mayChangeRows(held)) {
                return true;
            }
            TransactionMark mark = lastMarks.get(held);
            if (mark != null) {
                State state = mark.check();
                // A transaction that PostgreSQL has aborted refuses marks until it ends.
                if (state == State.OPEN
                        || (state == State.UNKNOWN
                                && TransactionMark.setLast(held).check() == State.UNKNOWN)) {
                    return true;
                }
            } else if (!isCompleting
                    && BoundResources.hasJdbcTransaction(held)
                    && BoundResources.mayChangeRows(held)
                    && mayHaveOtherManager()) {
                return true;
            }
        }
        return false;
    }

    /** Whether a store of Spring Data, such as MongoDB, is one of several resources. It cannot be asked whether it has committed. */
    private static boolean hasOtherKindOfDatabase() {
        List<Object> bound = BoundResources.all();
        return bound.size() > 1
                && bound.stream().anyMatch(held -> held.getClass().getName().startsWith("org.springframework.data."));
    }

    /**
     * Returns the method of Spring Data's {@code ChainedTransactionManager} that is ending this transaction, or the empty string. A chain
     * binds nothing to the thread, so only the stack shows it. A chain of another class counts as nested transactions, which keeps more
     * files. The search stops at a callback, because a chain beyond that ends another transaction.
     */
    private static String chainCall() {
        return StackWalker.getInstance()
                .walk(frames -> frames.dropWhile(frame -> !isOfManager(frame))
                        .takeWhile(frame -> !frame.getClassName().endsWith(".TransactionSynchronizationUtils"))
                        .filter(frame -> frame.getClassName().endsWith("ChainedTransactionManager"))
                        .map(StackWalker.StackFrame::getMethodName)
                        .findFirst()
                        .orElse(""));
    }

    private static boolean isOfManager(StackWalker.StackFrame frame) {
        return frame.getClassName().equals(AbstractPlatformTransactionManager.class.getName());
    }

    /**
     * Whether the rollback that Spring is now reporting to {@code afterCompletion} has really happened.
     *
     * <p>If a commit throws, {@code doRollbackOnCommitException} reports a rollback, even if the database has committed and only its
     * answer was lost. The callbacks cannot tell that case apart. With JPA, {@code beforeCommit} also precedes the rollback of a
     * rollback-only transaction, and a synchronization that is registered during the commit never gets it. So this method looks at who
     * reports. If Spring renames these methods, files stay, and the tests fail.
     *
     * <p>If a callback marks the transaction as rollback-only during the commit, {@code processCommit} commits it and reports a rollback.
     * That report is true only for JPA and JTA, which keep the mark themselves.
     */
    private static boolean isRollbackReal() {
        String reporter = StackWalker.getInstance()
                .walk(frames -> frames.filter(TransactionChecks::isOfManager)
                        .map(StackWalker.StackFrame::getMethodName)
                        .filter(method -> !method.endsWith("AfterCompletion"))
                        .findFirst()
                        .orElse(""));
        return reporter.equals("processRollback")
                || (reporter.equals("processCommit")
                        && BoundResources.all().stream().noneMatch(BoundResources::isRollbackOnlyInSpring));
    }

    /**
     * Whether JPA or Hibernate takes part. They write when they flush, and know nothing of savepoints. So a rollback to a savepoint
     * can undo a change that was made before it, and spare one that was made after it.
     */
    static boolean hasPersistenceContext() {
        return BoundResources.all().stream()
                .anyMatch(held -> held.getClass().getName().startsWith("org.springframework.orm."));
    }
}
