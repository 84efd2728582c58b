package io.keplerfs.backend.swim;

import io.keplerfs.values.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Finds other members by id and picks random ones. Part of the {@link Roster}.
 *
 * <p>For maintainers: this is an open-addressed table and a list instead of a map. A simulation of 10,000 nodes holds 10,000
 * indexes of 10,000 members each, and the entries of a map would be larger than the members.
 */
final class MemberIndex {
    private static final int SMALLEST_TABLE = 16;
    private static final int GOLDEN = 0x9E3779B9;

    private final RandomGenerator random;

    /** In random order, because {@link #pick} shuffles it step by step. */
    private final List<MemberRecord> all = new ArrayList<>();

    /** By hash, with linear probing. The length is a power of two, and at most half is used. */
    private @Nullable MemberRecord[] table = new @Nullable MemberRecord[SMALLEST_TABLE];

    MemberIndex(RandomGenerator random) {
        this.random = random;
    }

    int size() {
        return all.size();
    }

    Collection<MemberRecord> all() {
        return Collections.unmodifiableList(all);
    }

    @Nullable
    MemberRecord find(NodeId id) {
        return table[slot(id)];
    }

    /** Adds a member that is not in the index yet. */
    void add(MemberRecord member) {
        all.add(member);
        if (2 * all.size() > table.length) {
            rebuild(2 * table.length);
        } else {
            table[slot(member.info.id())] = member;
        }
    }

    void removeIf(Predicate<MemberRecord> predicate) {
        if (all.removeIf(predicate)) {
            rebuild(table.length);
        }
    }

    /** Returns at most {@code most} different random members. */
    List<MemberRecord> pick(int most, Predicate<MemberRecord> wanted) {
        List<MemberRecord> picked = new ArrayList<>(most);
        for (int i = 0; i < all.size() && picked.size() < most; i++) {
            Collections.swap(all, i, i + random.nextInt(all.size() - i));
            if (wanted.test(all.get(i))) {
                picked.add(all.get(i));
            }
        }
        return picked;
    }

    /** Returns the slot of the member, or the free slot for it. */
    private int slot(NodeId id) {
        int mask = table.length - 1;
        int hash = id.hashCode() * GOLDEN;
        int slot = (hash ^ (hash >>> 16)) & mask;
        for (MemberRecord there = table[slot]; there != null && !there.info.id().equals(id); there = table[slot]) {
            slot = (slot + 1) & mask;
        }
        return slot;
    }

    private void rebuild(int size) {
        table = new @Nullable MemberRecord[size];
        all.forEach(member -> table[slot(member.info.id())] = member);
    }
}
