package io.keplerfs.files.commit;

import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.History;
import io.keplerfs.values.VersionId;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Remembers whether the attempts of one delete have found a file. The attempt that happens need not be the last one, nor one of this
 * node. Thread-safe.
 */
final class DeleteFindings {
    /** By the id of the value that the attempt was built on. */
    private final Map<VersionId, Boolean> byBase = new HashMap<>();

    private Optional<Boolean> existed = Optional.empty();

    synchronized void attempted(RegisterValue base, boolean foundFile) {
        byBase.put(base.id(), foundFile);
        existed = Optional.of(foundFile);
    }

    /** The finding about the value that the delete has replaced, if the ancestors name that value. Otherwise the last one. */
    synchronized Optional<Boolean> existed(VersionId delete, RegisterValue current, boolean triedElsewhere) {
        VersionId later = current.id();
        for (RegisterValue.PastWrite base : current.ancestors()) {
            if (later.equals(delete)) {
                return Optional.ofNullable(byBase.get(base.id()))
                        .or(() -> History.of(current).find(base.id()).map(kept -> !kept.isMarker()));
            }
            later = base.id();
        }
        boolean isFirst = later.equals(delete) && current.ancestors().size() < RegisterValue.MAX_ANCESTORS;
        return isFirst ? Optional.of(false) : existed.filter(last -> !triedElsewhere);
    }
}
