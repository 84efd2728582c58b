package io.keplerfs.disk;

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
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Runs one caller's transaction inside the open transaction of the {@link WriteConnection}. */
final class SqlTransaction extends SqlSnapshot implements Store.Transaction {

    private final long nowMillis;
    private boolean hasWritten;

    SqlTransaction(Tables tables, long nowMillis, Set<Object> unsynced) {
        super(tables, unsynced);
        this.nowMillis = nowMillis;
    }

    @Override
    public RegisterRow register(RegisterKey key) {
        return tables().registers().findRecent(key).row();
    }

    /** The tables for a change. */
    Tables writable() {
        hasWritten = true;
        return tables();
    }

    /** The tables for a change of this register, of its pending writes, or of this setting. */
    private Tables writable(Object key) {
        Tables tables = writable();
        unsynced.add(key);
        return tables;
    }

    boolean hasWritten() {
        return hasWritten;
    }

    @Override
    public void putRegister(RegisterRow row) {
        writable(row.key()).registers().put(row);
    }

    /** See {@link Store#replaceDamaged}. */
    boolean replaceDamaged(RegisterRow row) {
        boolean damaged = writable().registers().removeDamaged(row.key());
        if (damaged) {
            putRegister(row);
            recountDigests(DigestCell.of(row.key()));
        }
        return damaged;
    }

    /** Gives a damaged register its value back. False if this is not the value it had. */
    boolean restoreDamaged(LogEntry.Accepted entry) {
        return tables().registers().restored(entry).filter(this::replaceDamaged).isPresent();
    }

    @Override
    public void removeRegister(RegisterKey key) {
        writable(key).registers().remove(key);
    }

    @Override
    public boolean pin(ChunkId chunk, Pin pin) {
        writable().references().pin(chunk, pin, nowMillis);
        return chunk(chunk).filter(row -> row.state() == ChunkRow.State.LIVE).isPresent();
    }

    @Override
    public void setAsideRegister(RegisterKey key) {
        writable(key).registers().setAside(key);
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
        writable(write.key()).pendingWrites().put(write);
    }

    @Override
    public void removePendingWrite(RegisterKey key, VersionId id) {
        writable(key).pendingWrites().remove(key, id);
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
        writable(name).settings().put(name, value);
    }
}
