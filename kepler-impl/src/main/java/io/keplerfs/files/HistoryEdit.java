package io.keplerfs.files;

import io.keplerfs.KeplerException;
import io.keplerfs.register.RegisterValue;
import io.keplerfs.values.VersionId;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * One change of the versions of a key. It sees only versions that are in no page, so {@link HistoryWriter} opens the page that it
 * needs. It runs on the loop, perhaps several times.
 */
@FunctionalInterface
interface HistoryEdit {
    /**
     * Returns the new history. The same object leaves the register as it is, and an empty history makes a tombstone.
     *
     * @throws KeplerException to refuse the change with this outcome
     */
    History apply(RegisterValue current, History history) throws KeplerException;

    /** The {@linkplain StoredVersion#isNamed name} of the older version that this edit changes or removes, if the key has it. */
    default Optional<VersionId> target(History history) {
        return Optional.empty();
    }

    /** Whether the edit replaces any history, so that it need not be read. */
    default boolean isBlind() {
        return false;
    }

    /** The fencing token of the writer. */
    default OptionalLong token() {
        return OptionalLong.empty();
    }
}
