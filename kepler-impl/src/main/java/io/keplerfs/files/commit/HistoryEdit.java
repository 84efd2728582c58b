package io.keplerfs.files.commit;

import io.keplerfs.KeplerException;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.SpaceUse;
import io.keplerfs.files.format.History;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * One change of the versions of a key. It sees only versions that are in no page, so {@link HistoryWriter} opens the page that it
 * needs. It runs on the loop, perhaps several times.
 */
@FunctionalInterface
public interface HistoryEdit {
    /**
     * Returns the new history. The same object leaves the register as it is, and an empty history makes a tombstone.
     *
     * @throws KeplerException to refuse the change with this outcome
     */
    History apply(RegisterValue current, History history) throws KeplerException;

    /**
     * As {@link #apply}, if an earlier attempt may have been committed and the owners no longer remember it. The history often tells.
     *
     * @return empty if it does not
     */
    default Optional<History> applyInDoubt(RegisterValue current, History history) throws KeplerException {
        return Optional.empty();
    }

    /** What its last run has found, for the ledger. Empty if a repetition needs no details. */
    default Optional<FileOutcome> outcome() {
        return Optional.empty();
    }

    /** The {@linkplain io.keplerfs.files.format.StoredVersion#isNamed names} of the versions that this edit must see, if the key has them. */
    default List<VersionId> targets(History history) {
        return List.of();
    }

    /** Work that must be done before the edit can be applied to this history. */
    default Optional<Supplier<CompletableFuture<?>>> preparation(History history) {
        return Optional.empty();
    }

    /** Whether the edit replaces any history, so that it need not be read. */
    default boolean isBlind() {
        return false;
    }

    /** See {@link io.keplerfs.cluster.register.value.ChangeFunction#isLikelyToWrite}. */
    default boolean isLikelyToWrite() {
        return false;
    }

    /** See {@link io.keplerfs.cluster.register.value.ChangeFunction#namesItsBase}. */
    default boolean namesItsBase() {
        return false;
    }

    /** See {@link io.keplerfs.cluster.register.value.ChangeFunction#mayBeRepeated}. */
    default boolean mayBeRepeated() {
        return false;
    }

    /** Whether the edit expects older versions, which stay as they are. A wrong answer costs only time. */
    default boolean keepsOlderVersions() {
        return true;
    }

    /** Whether the edit never looks at the content of a version, and expects to replace the only one. */
    default boolean replacesUnread() {
        return false;
    }

    /** How much inline content the new value probably has. A wrong answer costs only time. */
    default int expectedBytes() {
        return 0;
    }

    /** Whether the present value may have much more content than {@link #expectedBytes} tells. */
    default boolean readsAnyFile() {
        return false;
    }

    /** What the edit does to the disks, as far as its last run tells. */
    default SpaceUse spaceUse() {
        return SpaceUse.CHANGE;
    }

    /** See {@link RegisterValue#freshAt}. It is 0 if the edit depends on the current version of this value. */
    default long freshAt(RegisterValue current) {
        return 0;
    }

    /** The fencing token of the writer. */
    default OptionalLong token() {
        return OptionalLong.empty();
    }
}
