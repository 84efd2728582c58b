package io.keplerfs.files.commit;

import io.keplerfs.cluster.register.WriteRoute;
import io.keplerfs.cluster.register.value.ChangeResult;
import java.util.Optional;

/** What a stage of {@link FileCommit} passes to the next one. */
public sealed interface CommitOutcome {
    /** @param existed whether a delete has found a file. Empty if the attempt of another node happened, and nobody has told its finding */
    record Committed(ChangeResult.Done done, boolean versioned, Optional<Boolean> existed) implements CommitOutcome {}

    /** Other nodes write the key too, so one owner should take all its writes. */
    record Forward(WriteRoute route) implements CommitOutcome {}

    /** That owner has not finished the write, so this node must. */
    record Returned(WriteRoute route, boolean mayHaveBeenSent) implements CommitOutcome {}

    /** The write is refused, unavailable or indeterminate. */
    record Failed(ChangeResult result) implements CommitOutcome {}
}
