package io.keplerfs.base.ids;

import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.values.VersionId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Lends the {@linkplain SlotId slots} of one node or client to its writes. A slot returns only if its write has a definite outcome. Any
 * other write may be repeated, and a later request of its slot would make that retry indeterminate. Thread-safe.
 */
public final class IdSlots {
    /** Bounds both the free slots and those that may still return. A slot beyond that is abandoned, which costs a file one more entry. */
    private static final int MOST_SLOTS = 4096;

    /** The latest comes first, so that a writer uses no more slots than it has writes in flight. Guarded by this. */
    private final Deque<SlotId> free = new ArrayDeque<>();

    /** The oldest comes first. Guarded by this. */
    private final Set<VersionId> lent = new LinkedHashSet<>();

    /** @param millis the time of the cluster, in milliseconds since 1970 */
    public synchronized VersionId take(long millis, LongSupplier random) {
        VersionId id = (free.isEmpty() ? SlotId.first(random.getAsLong()) : free.pop()).at(millis);
        lent.add(id);
        if (lent.size() > MOST_SLOTS) {
            lent.remove(lent.iterator().next());
        }
        return id;
    }

    /**
     * Notes that nobody sends this id any more, unless the failure asks for a retry. Ignores an id that is not lent. A fast write has no
     * outcome before its delivery, so it must not be reported.
     *
     * @param failure null after a success
     */
    public synchronized void ended(VersionId id, @Nullable Throwable failure) {
        boolean isDefinite = failure == null
                || failure instanceof PreconditionFailedException
                || failure instanceof NotFoundException;
        if (lent.remove(id) && isDefinite) {
            SlotId.of(id).flatMap(SlotId::next).ifPresent(free::push);
        }
    }
}
