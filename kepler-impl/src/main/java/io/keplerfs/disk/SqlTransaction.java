package io.keplerfs.disk;

import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.DigestCell;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Runs one caller's transaction inside the SQLite transaction of its group. A savepoint before its first change lets it be
 * undone alone. That was measured at 3 to 5 µs, a sixth of the cost of writing a row. Running the group's other functions again
 * instead would cost nothing, but then a function could run twice.
 */
final class SqlTransaction extends SqlSnapshot implements Store.Transaction {
    /** More registers than a caller's transaction changes. A change of ownership may change every row. */
    private static final int MAX_REMEMBERED = 10_000;

    private final long nowMillis;
    private final JournalBatch journal;
    private final int journalMark;
    private @Nullable RegisterRow lastRead;
    private boolean changed;
    /** Accepted ballots that this transaction has read or written. Most callers read a register before they write it. */
    private final Map<RegisterKey, Ballot> accepted = new HashMap<>();

    SqlTransaction(Tables tables, long nowMillis, JournalBatch journal) {
        super(tables);
        this.nowMillis = nowMillis;
        this.journal = journal;
        this.journalMark = journal.mark();
    }

    @Override
    public RegisterRow register(RegisterKey key) {
        RegisterRow row = super.register(key);
        noteAccepted(key, row.accepted());
        lastRead = row;
        return row;
    }

    /**
     * Compares with the register that was read last, which is mostly the same one. A row that differs only in its promise adds
     * no entry to the journal.
     */
    private boolean hasNewValue(RegisterRow row) {
        RegisterRow before = lastRead;
        return before == null
                || !before.key().equals(row.key())
                || !before.accepted().equals(row.accepted())
                || !Arrays.equals(before.value(), row.value());
    }

    /** The tables for a change. Sets the savepoint before the first one. */
    Tables writable() {
        if (!changed) {
            tables().sql().update("SAVEPOINT one");
            changed = true;
        }
        return tables();
    }

    void keep() {
        if (changed) {
            tables().digests().endTransaction();
            tables().sql().update("RELEASE one");
        }
    }

    void undo() {
        journal.rewind(journalMark);
        if (changed) {
            tables().digests().undoTransaction();
            tables().sql().update("ROLLBACK TO one");
            tables().sql().update("RELEASE one");
        }
    }

    private void noteAccepted(RegisterKey key, Ballot ballot) {
        if (accepted.size() == MAX_REMEMBERED) {
            accepted.clear();
        }
        accepted.put(key, ballot);
    }

    /** The accepted ballot of a register, zero if there is no row. */
    private Ballot accepted(RegisterKey key) {
        Ballot known = accepted.get(key);
        return known != null ? known : register(key).accepted();
    }

    @Override
    public void putRegister(RegisterRow row) {
        Ballot before = accepted(row.key());
        writable().registers().put(row, before);
        journal.put(row, hasNewValue(row));
        noteAccepted(row.key(), row.accepted());
        lastRead = null;
    }

    /** See {@link Store#replaceDamaged}. */
    boolean replaceDamaged(RegisterRow row) {
        boolean damaged = writable().registers().removeDamaged(row.key());
        if (damaged) {
            noteAccepted(row.key(), Ballot.ZERO);
            putRegister(row);
            recountDigests(DigestCell.of(row.key()));
        }
        return damaged;
    }

    /** Gives a damaged register its value back. False if this is not the value it had. */
    boolean restoreDamaged(JournalEntry.Accepted entry) {
        return tables().registers().restored(entry).filter(this::replaceDamaged).isPresent();
    }

    @Override
    public void removeRegister(RegisterKey key) {
        noteRemoval(key, writable().registers().remove(key, accepted(key)));
    }

    /** Adds an entry to the journal only if there was a row. An entry would make the group number itself and write more. */
    private void noteRemoval(RegisterKey key, boolean removed) {
        if (removed) {
            journal.remove(key);
        }
        noteAccepted(key, Ballot.ZERO);
        lastRead = null;
    }

    @Override
    public boolean pin(ChunkId chunk, Pin pin) {
        writable().references().pin(chunk, pin, nowMillis);
        return chunk(chunk).filter(row -> row.state() == ChunkRow.State.LIVE).isPresent();
    }

    @Override
    public void setAsideRegister(RegisterKey key) {
        noteRemoval(key, writable().registers().setAside(key, accepted(key)));
    }

    @Override
    public void copyReference(Reference reference) {
        writable().references().copy(reference, nowMillis);
    }

    @Override
    public Optional<ChunkId> confirm(VersionId upload, @Nullable ChunkId after, int limit) {
        return writable().references().confirm(upload, after, limit, nowMillis);
    }

    @Override
    public List<ChunkId> release(VersionId upload, int limit) {
        return writable().references().release(upload, limit, nowMillis);
    }

    @Override
    public int removeReferences(ChunkId chunk, int limit) {
        return writable().references().remove(chunk, limit, nowMillis);
    }

    @Override
    public int removeDroppedReferences(long untilMillis, int limit) {
        return writable().references().removeDropped(untilMillis, limit);
    }

    @Override
    public void enqueue(QueueRow task) {
        writable().queue().put(task);
    }

    @Override
    public void dequeue(String kind, byte[] id, NodeId target) {
        writable().queue().remove(kind, id, target);
    }

    @Override
    public int dequeueAllBut(Set<NodeId> targets, int limit) {
        return writable().queue().removeAllBut(targets, limit);
    }

    @Override
    public void makeAllDue(long nowMillis) {
        writable().queue().makeAllDue(nowMillis);
    }

    @Override
    public void putPendingWrite(PendingWriteRow write) {
        writable().pendingWrites().put(write);
        journal.fastWrite(write);
    }

    @Override
    public void removePendingWrite(RegisterKey key, VersionId id) {
        if (writable().pendingWrites().remove(key, id)) {
            journal.delivered(key, id);
        }
    }

    @Override
    public void putPeer(MemberInfo peer) {
        writable().peers().put(peer, nowMillis);
    }

    @Override
    public boolean recountDigests(DigestCell cell) {
        return writable().digests().recount(cell);
    }

    @Override
    public void putSetting(String name, byte[] value) {
        writable().settings().put(name, value);
    }
}
