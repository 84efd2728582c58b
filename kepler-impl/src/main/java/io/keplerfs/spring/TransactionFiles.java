package io.keplerfs.spring;

import io.keplerfs.inner.SweptPath;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Remembers the keys that one transaction has stored, removed or given up, and tells their sweepers when it ends. Spring's report of that end may
 * be wrong, so nothing here deletes a file. The thread of the transaction owns it. Loading this class needs spring-tx.
 */
final class TransactionFiles implements TransactionSynchronization {
    private final Map<SweptPath.Listener, List<String>> stored = new LinkedHashMap<>();
    private final Map<SweptPath.Listener, List<String>> givenUp = new LinkedHashMap<>();

    /** Each learns whether its transaction has committed. */
    private final List<Consumer<Boolean>> actions = new ArrayList<>();

    private final IdentityHashMap<Object, Integer> actionsBeforeSavepoint = new IdentityHashMap<>();
    private final BiConsumer<SweptPath.Listener, List<String>> addToLedger;

    private TransactionFiles(BiConsumer<SweptPath.Listener, List<String>> addToLedger) {
        this.addToLedger = addToLedger;
    }

    /** False also where Spring only calls back and each statement commits by itself, as under {@code NOT_SUPPORTED}. */
    static boolean isInTransaction() {
        return isInScope() && TransactionSynchronizationManager.isActualTransactionActive();
    }

    /** A scope of {@code @Transactional} keeps its connection even without a transaction. */
    static boolean isInScope() {
        return TransactionSynchronizationManager.isSynchronizationActive();
    }

    /** Spring suspends the synchronizations along with their transaction, so {@code REQUIRES_NEW} gets an instance of its own. */
    static TransactionFiles current(BiConsumer<SweptPath.Listener, List<String>> addToLedger) {
        for (TransactionSynchronization registered : TransactionSynchronizationManager.getSynchronizations()) {
            if (registered instanceof TransactionFiles found) {
                return found;
            }
        }
        TransactionFiles created = new TransactionFiles(addToLedger);
        TransactionSynchronizationManager.registerSynchronization(created);
        return created;
    }

    void hasStored(SweptPath.Listener sweeper, String key) {
        stored.computeIfAbsent(sweeper, first -> new ArrayList<>()).add(key);
    }

    void hasGivenUp(SweptPath.Listener sweeper, String key) {
        givenUp.computeIfAbsent(sweeper, first -> new ArrayList<>()).add(key);
    }

    void hasOrdered(Consumer<Boolean> erasure) {
        actions.add(erasure);
    }

    /** The key has left a column of attachments. Most rows are in the ledger already, so this costs the commit no write. */
    void hasRemoved(SweptPath.Listener sweeper, String key) {
        actions.add(isCommit -> {
            if (isCommit) {
                sweeper.noteRow(key);
            }
        });
    }

    @Override
    public void savepoint(Object savepoint) {
        actionsBeforeSavepoint.put(savepoint, actions.size());
    }

    /** A savepoint that this object does not know is older than it. */
    @Override
    public void savepointRollback(Object savepoint) {
        int kept = actionsBeforeSavepoint.getOrDefault(savepoint, 0);
        while (actions.size() > kept) {
            actions.remove(kept).accept(false);
        }
    }

    /** Unlike {@code afterCommit}, this also runs if an earlier callback has thrown. */
    @Override
    public void afterCompletion(int status) {
        if (status != STATUS_UNKNOWN) {
            actions.forEach(action -> action.accept(status == STATUS_COMMITTED));
        }
        stored.keySet().forEach(SweptPath.Listener::requestReading);
        if (status == STATUS_COMMITTED) {
            givenUp.forEach(addToLedger);
        } else {
            // Spring calls the outcome unknown also if JPA has refused an entity in the flush of the commit.
            stored.forEach(addToLedger);
        }
    }
}
