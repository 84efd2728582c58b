package io.keplerfs.cluster.register.level6;

import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.values.VersionId;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Remembers whether the attempts of one delete have found a file. The attempt that happens need not be the last one, nor one of this
 * node. Thread-safe.
 */
public final class DeleteFindings {
    /** By the id of the value that the attempt was built on. */
    private final Map<VersionId, Boolean> byBase = new HashMap<>();

    private Optional<Boolean> last = Optional.empty();

    public synchronized void attempted(RegisterValue base, boolean foundFile) {
        byBase.put(base.id(), foundFile);
        last = Optional.of(foundFile);
    }

    /**
     * Whether the delete has replaced a file. It is empty if nothing tells that.
     *
     * @param isFile tells it of the versions that the current value keeps
     */
    public synchronized Optional<Boolean> existed(
            VersionId delete,
            RegisterValue current,
            boolean triedElsewhere,
            Function<VersionId, Optional<Boolean>> isFile) {
        VersionId later = current.id();
        for (RegisterValue.PastWrite base : current.ancestors()) {
            if (later.equals(delete)) {
                // Only a put is marked as unconditional.
                return Optional.ofNullable(byBase.get(base.id()))
                        .or(() -> isFile.apply(base.id()))
                        .or(() -> Optional.of(true).filter(put -> base.time() == current.overwrittenAt()));
            }
            later = base.id();
        }
        boolean isFirst = later.equals(delete) && current.ancestors().size() < RegisterValue.MAX_ANCESTORS;
        return isFirst ? Optional.of(false) : last.filter(found -> !triedElsewhere);
    }
}
