package io.keplerfs.node.salvage;

import com.google.common.collect.Lists;
import io.keplerfs.FileInfo;
import io.keplerfs.backend.disk.OfflineDirectory;
import io.keplerfs.base.wire.AsideKeys;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.view.SetAsideFiles;
import io.keplerfs.files.lookup.SalvagedVersionReader;
import io.keplerfs.spi.RegisterKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Collects the registers that the sources of a rebuild have set aside, and chooses between them and the registers in use.
 *
 * <p>Ballots cannot make that choice. After a forced view, an older value may have been accepted again at a higher ballot. So a register
 * that was set aside is used, unless the one in use proves that the file or its bucket was deleted later.
 */
final class SetAsideCopies {
    private final Map<RegisterKey, RegisterCopies> aside = new TreeMap<>();

    /** By the name of their bucket and without their shard, the registers with a row that is not {@linkplain SetAsideFiles covered}. */
    private final Set<RegisterKey> uncovered = new HashSet<>();

    /**
     * Returns the number of registers that the source has set aside.
     *
     * @param losses is told if some of them cannot be found
     */
    int add(OfflineDirectory source, Consumer<String> losses) {
        AtomicInteger count = new AtomicInteger();
        Predicate<byte[]> isCovered =
                source.fromSettings(SetAsideFiles::coverageIn).orElse(mark -> false);
        source.visitSetAside((key, place, mark) -> {
                    if (!isCovered.test(mark)) {
                        RegisterKey file = AsideKeys.registerOf(key);
                        uncovered.add(new RegisterKey(BucketNames.bucketOf(file.bucket()), 0, file.key()));
                    }
                    aside.computeIfAbsent(key, row -> new RegisterCopies(AsideKeys.registerOf(row)))
                            .add(source, List.of(place), same -> source.setAsideValue(key));
                    count.incrementAndGet();
                })
                .ifPresent(why -> losses.accept("files that " + source.source() + " may have set aside: " + why));
        return count.get();
    }

    /** Whether the cluster has had all that is set aside of this file. It can then lack that only by damage, or on purpose. */
    boolean isCovered(FileInfo file) {
        return !uncovered.contains(new RegisterKey(file.bucket(), 0, file.key()));
    }

    /** Returns the files that were set aside, with the records of their buckets. */
    Map<RegisterKey, RegisterCopies> chooseAgainst(Map<RegisterKey, RegisterCopies> inUse) {
        Map<RegisterKey, RegisterCopies> chosen = new HashMap<>();
        Set<RegisterKey> buckets = new HashSet<>();
        oldestFirst().forEach((key, rows) -> {
            chosen.put(key, choose(rows, inUse.get(key)));
            if (SalvagedVersionReader.isFile(key)) {
                buckets.add(SalvagedVersionReader.bucket(BucketNames.bucketOf(key.bucket())));
            }
        });
        buckets.stream().filter(inUse::containsKey).forEach(key -> chosen.putIfAbsent(key, inUse.get(key)));
        return chosen;
    }

    private Map<RegisterKey, List<RegisterCopies>> oldestFirst() {
        Map<RegisterKey, List<RegisterCopies>> rows = new HashMap<>();
        aside.forEach((row, copies) -> {
            List<RegisterCopies> known = rows.computeIfAbsent(copies.key(), first -> new ArrayList<>(1));
            // The newest row has the lowest key, and stays last.
            known.add(aside.containsKey(copies.key()) ? Math.max(0, known.size() - 1) : known.size(), copies);
        });
        return rows;
    }

    /**
     * Of several values of a file, the first one is restored where the key is free. That is the newest, unless the node serves the
     * file. Then the cluster has it too, and a drill should show what the cluster is most likely to lack.
     */
    private static RegisterCopies choose(List<RegisterCopies> oldestFirst, @Nullable RegisterCopies present) {
        RegisterCopies newest = oldestFirst.get(oldestFirst.size() - 1);
        List<RegisterCopies> wanted = oldestFirst.stream()
                .filter(row -> SalvagedVersionReader.isFile(row.key()) && oldestFirst.size() > 1)
                .filter(row -> row.isLive().orElse(true) && (present == null || !hasDeleted(present, row)))
                .toList();
        if (wanted.isEmpty()) {
            return present != null && hasDeleted(present, newest) ? present : newest;
        }
        List<RegisterCopies> inOrder =
                present != null && present.isLive().orElse(false) ? wanted : Lists.reverse(wanted);
        inOrder.subList(1, inOrder.size()).forEach(inOrder.get(0)::addAlternative);
        return inOrder.get(0);
    }

    /** A bucket that was deleted and created again has a higher fence. One that was created in place of a lost record has none. */
    private static boolean hasDeleted(RegisterCopies present, RegisterCopies aside) {
        Optional<RegisterValue> now = present.value();
        Optional<RegisterValue> then = aside.value();
        if (now.isEmpty() || then.isEmpty() || now.get().time() <= then.get().time()) {
            return false;
        }
        // A tombstone says nothing about data that its cluster never had.
        // A blind put in between would have replaced that data anyway, unless the file has versions.
        boolean mayBeUnseen = SalvagedVersionReader.isFile(aside.key())
                && !now.get().descendsFrom(then.get().id())
                && (!now.get().isOverwrittenSince(then.get())
                        || aside.version()
                                .filter(SalvagedVersionReader::keepsVersions)
                                .isPresent());
        return (now.get().absent() && !mayBeUnseen)
                || (SalvagedVersionReader.isBucket(aside.key())
                        && now.get().fence() > then.get().fence());
    }
}
