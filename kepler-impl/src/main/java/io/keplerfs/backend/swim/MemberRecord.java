package io.keplerfs.backend.swim;

import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.Contact;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Remembers the state, the accuser and the last contact of one other member. Only the {@link Roster} changes it. */
final class MemberRecord {
    MemberInfo info;

    /** The member that accused this one, or this member itself if it is not accused. */
    NodeId by;

    /** Begin of the present state. */
    long sinceNanos;

    /** When to ping the member again if it is dead. */
    long retryNanos;

    /**
     * Created at the first contact, because a simulation of 10,000 nodes has 100 million records, and few of those pairs ever
     * exchange a packet. The only field that other threads read.
     */
    private volatile @Nullable ContactStats contactStats;

    /** Last contact and round trip time, for operators. The protocol does not use them. */
    static final class ContactStats {
        private static final long NEVER = Long.MIN_VALUE;

        /** One new measurement counts for an eighth, as in TCP (RFC 6298, section 2). */
        private static final int SMOOTHING = 8;

        /** This node's own probes accused the member, and it has not come back since. */
        boolean accused;

        private volatile long lastNanos = NEVER;
        private volatile long roundTripNanos = NEVER;

        void heardAt(long nowNanos) {
            lastNanos = nowNanos;
        }

        void addRoundTrip(long nanos) {
            long before = roundTripNanos;
            roundTripNanos = before == NEVER ? nanos : before + (nanos - before) / SMOOTHING;
        }

        private Optional<Contact> contact(long nowNanos) {
            long last = lastNanos;
            long nanos = roundTripNanos;
            if (last == NEVER) {
                return Optional.empty();
            }
            Optional<Duration> roundTrip = nanos == NEVER ? Optional.empty() : Optional.of(Duration.ofNanos(nanos));
            // The reader may have read the clock before the writer did.
            return Optional.of(new Contact(Duration.ofNanos(Math.max(0, nowNanos - last)), roundTrip));
        }
    }

    MemberRecord(MemberInfo info, NodeId by, long nowNanos) {
        this.info = info;
        this.by = by;
        this.sinceNanos = nowNanos;
    }

    void apply(Claim claim, long nowNanos) {
        if (info.state() != claim.member().state()) {
            sinceNanos = nowNanos;
        }
        // Within one incarnation only the state is new. Everything else comes from the member itself.
        info = claim.member().incarnation() > info.incarnation()
                ? claim.member()
                : info.withState(claim.member().state());
        by = claim.by();
    }

    Claim claim(long nowNanos) {
        long age = info.state() == MemberState.DEAD ? TimeUnit.NANOSECONDS.toMinutes(nowNanos - sinceNanos) : 0;
        return new Claim(info, by, (int) Math.min(GossipCodec.MAX_AGE_MINUTES, age));
    }

    /** Confined to the thread that owns the roster. */
    ContactStats contactStats() {
        ContactStats stats = contactStats;
        if (stats == null) {
            stats = new ContactStats();
            contactStats = stats;
        }
        return stats;
    }

    /** Returns whether this node's own probes had accused the member, and forgets it. */
    boolean clearAccusation() {
        ContactStats stats = contactStats;
        if (stats == null || !stats.accused) {
            return false;
        }
        stats.accused = false;
        return true;
    }

    /** Empty if this node never had a message from the member itself. Thread-safe. */
    Optional<Contact> contact(long nowNanos) {
        ContactStats stats = contactStats;
        return stats == null ? Optional.empty() : stats.contact(nowNanos);
    }

    GossipAddress address() {
        return GossipAddress.of(info.address());
    }

    boolean isLiving() {
        return info.state() == MemberState.ALIVE || info.state() == MemberState.SUSPECT;
    }
}
