package io.keplerfs.backend.memory;

import io.keplerfs.spi.Fold;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRange;
import io.keplerfs.spi.RegisterRow;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.Predicate;

/** Finds the registers of a {@link RegisterRange} in a sorted map. */
final class RegisterRangeScan {
    private static final Comparator<RegisterRow> BY_KEY =
            (a, b) -> RegisterKey.compareKeys(a.key().key(), b.key().key());

    private RegisterRangeScan() {}

    /** Merges the shards, and looks at one row of each beyond those that it returns. */
    static List<RegisterRow> of(
            NavigableMap<RegisterKey, RegisterRow> registers, RegisterRange range, Predicate<RegisterRow> wanted) {
        Queue<RegisterRow> heads = new PriorityQueue<>(BY_KEY);
        boolean fromPrefix = !range.begin().equals(range.after());
        RegisterKey used = registers.ceilingKey(new RegisterKey(range.bucket(), 0, ""));
        while (used != null && used.bucket().equals(range.bucket())) {
            if (range.shards().contains(used.shard())) {
                RegisterKey start = new RegisterKey(range.bucket(), used.shard(), range.begin());
                first(registers.tailMap(start, fromPrefix), range, used.shard(), wanted)
                        .ifPresent(heads::add);
            }
            used = registers.ceilingKey(new RegisterKey(range.bucket(), used.shard() + 1, ""));
        }
        List<RegisterRow> rows = new ArrayList<>();
        while (rows.size() < range.limit() && !heads.isEmpty()) {
            RegisterRow row = heads.remove();
            if (!isFoldedInto(row, rows, range.fold())) {
                rows.add(range.shown(row));
            }
            int shard = row.key().shard();
            RegisterKey passed = new RegisterKey(
                    range.bucket(), shard, range.fold().beyond(row.key().key()));
            first(registers.tailMap(passed, false), range, shard, wanted).ifPresent(heads::add);
        }
        return rows;
    }

    private static Optional<RegisterRow> first(
            NavigableMap<RegisterKey, RegisterRow> rest,
            RegisterRange range,
            int shard,
            Predicate<RegisterRow> wanted) {
        for (RegisterRow row : rest.values()) {
            if (!isIn(range, shard, row.key())) {
                break;
            } else if (wanted.test(row)) {
                return Optional.of(row);
            }
        }
        return Optional.empty();
    }

    private static boolean isIn(RegisterRange range, int shard, RegisterKey key) {
        return key.bucket().equals(range.bucket())
                && key.shard() == shard
                && key.key().startsWith(range.fold().prefix());
    }

    private static boolean isFoldedInto(RegisterRow row, List<RegisterRow> rows, Fold fold) {
        return !rows.isEmpty()
                && fold.of(row.key().key())
                        .filter(name -> rows.get(rows.size() - 1).key().key().startsWith(name))
                        .isPresent();
    }
}
