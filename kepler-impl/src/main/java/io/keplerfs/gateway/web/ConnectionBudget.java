package io.keplerfs.gateway.web;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Shares the memory of a gateway among its connections, and evicts connections when it runs out. Thread-safe.
 *
 * <p>A connection belongs to a caller while it serves a request of that caller. At all other times it belongs to a stranger.
 * Strangers get half of the budget at most, and evict only each other. Callers get seven eighths at most. They evict only
 * connections whose client has stalled, and are refused if there is none.
 *
 * <p>Each connection counts for a least number of bytes, so the budget also limits the number of connections.
 */
public final class ConnectionBudget {
    /** A client that keeps a request waiting for so long has stalled. */
    static final Duration STALL = Duration.ofSeconds(2);

    /** Stands for the start of a wait while the connection waits for the node, not for its client. */
    static final long NOT_WAITING = Long.MIN_VALUE;

    /** What a caller needs memory for. */
    public enum Need {
        REQUEST(8),
        /** More bytes of a request that waits for its client. They are refused before requests that end at once. */
        WAITING_REQUEST(6),
        /** The start of a large upload or download. It is refused first, so that running ones can still grow. */
        TRANSFER(4);

        /** For each so many bytes that a caller holds, it must leave one byte free for others. */
        private final int heldPerFreeByte;

        Need(int heldPerFreeByte) {
            this.heldPerFreeByte = heldPerFreeByte;
        }
    }

    private final long budgetBytes;
    private final long callersLimitBytes;
    private final long leastBytes;
    private final LongSupplier nanoClock;
    private final Pool strangers = new Pool();
    private final Pool callers = new Pool();

    /** Bytes of evicted connections that have not closed yet. Changed under the lock. */
    private volatile long closingBytes;

    @GuardedBy("this")
    private long accounts;

    ConnectionBudget(long budgetBytes, int connections, LongSupplier nanoClock) {
        this.budgetBytes = budgetBytes;
        this.callersLimitBytes = budgetBytes / 8 * 7;
        this.leastBytes = budgetBytes / connections;
        this.nanoClock = nanoClock;
    }

    /** @param evict begins to close the connection. It is called under the lock, so it only hands a task to another thread */
    synchronized Account open(Runnable evict) {
        return new Account(accounts++, evict);
    }

    /** Whether so little is in use that transfers may take large buffers. */
    boolean isRoomy() {
        return callers.bytes < budgetBytes / 8;
    }

    /** Whether connections are evicted faster than they close. All others must read slowly then. */
    boolean isCongested() {
        return closingBytes > budgetBytes / 16;
    }

    synchronized long usedBytes() {
        return strangers.bytes + callers.bytes;
    }

    /** Notes what a stranger's connection holds now. Strangers are evicted until it fits, in the worst case this one. */
    synchronized void chargeStranger(Account account, String address, long bytes, long waitingSinceNanos) {
        if (account.open) {
            leave(account);
            account.heldBytes = bytes;
            account.reservedBytes = 0;
            account.waitingSinceNanos = waitingSinceNanos;
            // Huge heads form groups of their own, so that they evict each other and not the small ones beside them.
            join(account, strangers, new GroupKey(address, Long.highestOneBit(bytes)));
            trimStrangers();
        }
    }

    /**
     * Notes what a caller's connection holds now, besides what it has reserved.
     *
     * @return false if it has grown and does not fit. The connection must end its request then
     */
    synchronized boolean charge(Account account, String caller, long bytes, long waitingSinceNanos) {
        if (!account.open) {
            return false;
        }
        long before = account.group != null && account.group.pool == callers ? cost(account) : 0;
        leave(account);
        account.heldBytes = bytes;
        account.waitingSinceNanos = waitingSinceNanos;
        Group group = join(account, callers, new GroupKey(caller, 0));
        Need need = waitingSinceNanos == NOT_WAITING ? Need.REQUEST : Need.WAITING_REQUEST;
        return cost(account) <= before || (makeRoom(group, need) && account.open);
    }

    /** Reserves memory until the connection belongs to a stranger again. Returns false if it does not fit. */
    synchronized boolean reserve(Account account, String caller, long bytes, Need need) {
        if (!account.open) {
            return false;
        }
        if (makeRoom(addReserved(account, caller, bytes), need)) {
            return true;
        }
        addReserved(account, caller, -bytes);
        return false;
    }

    private Group addReserved(Account account, String caller, long bytes) {
        leave(account);
        account.reservedBytes += bytes;
        account.waitingSinceNanos = NOT_WAITING;
        return join(account, callers, new GroupKey(caller, 0));
    }

    /** Called once, when the connection has closed. */
    synchronized void close(Account account) {
        if (account.open) {
            account.open = false;
            leave(account);
        } else {
            closingBytes -= account.heldBytes;
        }
    }

    private boolean makeRoom(Group caller, Need need) {
        while (callers.bytes + caller.bytes / need.heldPerFreeByte > callersLimitBytes) {
            if (!evictOne(callers, STALL.toNanos())) {
                return false;
            }
        }
        trimStrangers();
        return true;
    }

    private void trimStrangers() {
        long limitBytes = Math.min(budgetBytes / 2, budgetBytes - Math.min(callers.bytes, callersLimitBytes));
        boolean found = true;
        while (found && strangers.bytes > limitBytes) {
            found = evictOne(strangers, 0);
        }
    }

    /**
     * Evicts the connection with the largest product of its wait and the bytes of its group. By the wait alone, a flood would evict
     * the clients of other addresses. By the bytes alone, strangers with many addresses would evict all clients of a proxy.
     */
    private synchronized boolean evictOne(Pool pool, long leastWaitNanos) {
        long now = nanoClock.getAsLong();
        Account victim = null;
        double worst = -1;
        for (Group group : pool.groups.values()) {
            long waited = group.waiting.isEmpty() ? -1 : now - group.waiting.first().waitingSinceNanos;
            if (waited >= leastWaitNanos && (double) waited * group.bytes > worst) {
                worst = (double) waited * group.bytes;
                victim = group.waiting.first();
            }
        }
        if (victim == null) {
            return false;
        }
        victim.open = false;
        leave(victim);
        closingBytes += victim.heldBytes;
        victim.evict.run();
        return true;
    }

    private synchronized Group join(Account account, Pool pool, GroupKey key) {
        Group group = pool.groups.computeIfAbsent(key, absent -> new Group(pool, key));
        account.group = group;
        group.bytes += cost(account);
        pool.bytes += cost(account);
        if (account.waitingSinceNanos != NOT_WAITING) {
            group.waiting.add(account);
        }
        return group;
    }

    private synchronized void leave(Account account) {
        Group group = account.group;
        if (group != null) {
            account.group = null;
            group.bytes -= cost(account);
            group.pool.bytes -= cost(account);
            group.waiting.remove(account);
            if (group.bytes == 0) {
                group.pool.groups.remove(group.key);
            }
        }
    }

    private long cost(Account account) {
        return Math.max(leastBytes, account.heldBytes + account.reservedBytes);
    }

    /** What one connection holds. Changed under the lock of the budget. */
    static final class Account {
        private static final Comparator<Account> LONGEST_WAIT_FIRST = Comparator.<Account>comparingLong(
                        account -> account.waitingSinceNanos)
                .thenComparingLong(account -> account.number);

        private final long number;
        private final Runnable evict;
        private volatile boolean open = true;
        private @Nullable Group group;
        private long heldBytes;
        private long reservedBytes;
        private long waitingSinceNanos = NOT_WAITING;

        private Account(long number, Runnable evict) {
            this.number = number;
            this.evict = evict;
        }

        /** Whether the connection is neither evicted nor closed. */
        boolean isOpen() {
            return open;
        }
    }

    private record GroupKey(String owner, long sizeClass) {}

    /** The connections of one caller, or those of one address that are of similar size. */
    private static final class Group {
        private final Pool pool;
        private final GroupKey key;
        private final TreeSet<Account> waiting = new TreeSet<>(Account.LONGEST_WAIT_FIRST);
        private long bytes;

        Group(Pool pool, GroupKey key) {
            this.pool = pool;
            this.key = key;
        }
    }

    private static final class Pool {
        private final Map<GroupKey, Group> groups = new LinkedHashMap<>();
        private volatile long bytes;
    }
}
