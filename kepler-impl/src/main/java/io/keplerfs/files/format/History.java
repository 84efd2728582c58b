package io.keplerfs.files.format;

import com.google.common.base.Preconditions;
import io.keplerfs.Hold;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.values.VersionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * All versions of one key, the newest first. They are the value of one register, so each change of them is one compare-and-set.
 * Older versions move into {@linkplain HistoryPage pages}, which keeps that value small. {@link HistoryFormat} has its bytes.
 *
 * @param items versions and pages. A stored history begins with a version, and a tombstone has none
 */
public record History(List<Item> items) {
    /** A version, or a page of versions. */
    public sealed interface Item permits StoredVersion, HistoryPage {
        VersionId id();

        /** The highest of its {@link Ordinals}. */
        long ordinal();

        long lowestOrdinal();

        /** Names the upload that keeps the chunks of this item alive. */
        Manifest manifest();
    }

    public History {
        items = List.copyOf(items);
    }

    public static History of(RegisterValue value) {
        return value.absent() ? new History(List.of()) : HistoryFormat.read(value);
    }

    public Optional<StoredVersion> newest() {
        return items.isEmpty() ? Optional.empty() : Optional.of((StoredVersion) items.get(0));
    }

    /** The versions that are in no page. */
    public Stream<StoredVersion> versions() {
        return items.stream().filter(StoredVersion.class::isInstance).map(StoredVersion.class::cast);
    }

    public Stream<HistoryPage> pages() {
        return items.stream().filter(HistoryPage.class::isInstance).map(HistoryPage.class::cast);
    }

    /** Finds a version that is in no page. */
    public Optional<StoredVersion> find(VersionId name) {
        return versions().filter(version -> version.isNamed(name)).findFirst();
    }

    /** Finds a page by its own id, which the list of missing files shows. */
    public Optional<HistoryPage> findPage(VersionId id) {
        return pages().filter(page -> page.id().equals(id)).findFirst();
    }

    /** Whether the bucket has had versioning on. Then a put must not replace the whole history. */
    public boolean provesVersioning() {
        return items.size() > 1
                || (!items.isEmpty()
                        && items.get(0) instanceof StoredVersion only
                        && (only.versioned() || !only.manifest().notes().hold().equals(Hold.NONE)));
    }

    /** Whether it has the version that {@link VersionId#NONE} names, perhaps in a page. */
    public boolean hasUnversioned() {
        return find(VersionId.NONE).isPresent() || pages().anyMatch(HistoryPage::hasUnversioned);
    }

    /** Whether versions were lost to damage. Nobody knows their ids and their uploads. */
    public boolean hasStandIn() {
        return versions().anyMatch(version -> version.manifest().isStandIn());
    }

    /** Whether the next history has lost a version or a whole page. A change that opens or closes a page loses none. */
    public boolean hasMoreThan(History next) {
        if (items.isEmpty()) {
            return false;
        }
        Set<VersionId> kept = next.versions().map(StoredVersion::id).collect(Collectors.toSet());
        return versions().map(StoredVersion::id).allMatch(kept::contains)
                ? next.items.size() < items.size()
                : pages().toList().equals(next.pages().toList());
    }

    /** Puts a version in front. One that is not versioned replaces the earlier such version, which must be in no page. */
    public History with(StoredVersion newest) {
        List<Item> next = new ArrayList<>(items.size() + 1);
        next.add(newest);
        for (Item item : items) {
            if (newest.versioned() || !(item instanceof StoredVersion version) || version.versioned()) {
                next.add(item);
            }
        }
        return new History(next);
    }

    /** Puts these items in the place of one. */
    public History replace(Item old, List<? extends Item> others) {
        int at = items.indexOf(old);
        Preconditions.checkArgument(at >= 0, "the history lacks %s", old.id());
        return replace(at, at + 1, others);
    }

    /** Puts these items in the place of those from {@code from} up to, but not including, {@code to}. */
    public History replace(int from, int to, List<? extends Item> others) {
        List<Item> changed = new ArrayList<>(items.subList(0, from));
        changed.addAll(others);
        changed.addAll(items.subList(to, items.size()));
        return new History(changed);
    }
}
