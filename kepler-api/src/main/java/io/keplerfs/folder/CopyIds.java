package io.keplerfs.folder;

import io.keplerfs.restore.StateDate;
import io.keplerfs.values.VersionId;
import java.util.concurrent.ThreadLocalRandom;

/** Makes the ids of restored versions, by which a later restore knows them without reading a byte. {@link StateDate} has their format. */
final class CopyIds {
    private CopyIds() {}

    static VersionId forCopyOf(VersionId original) {
        return StateDate.idOfCopy(
                original,
                System.currentTimeMillis(),
                ThreadLocalRandom.current().nextLong());
    }

    static boolean isCopyOf(VersionId id, VersionId original) {
        return StateDate.isCopyOf(id, original);
    }
}
