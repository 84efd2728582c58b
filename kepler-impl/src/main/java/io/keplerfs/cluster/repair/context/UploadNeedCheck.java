package io.keplerfs.cluster.repair.context;

import io.keplerfs.spi.Pin;
import io.keplerfs.spi.Store;
import io.keplerfs.values.VersionId;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Tells whether a file still needs the chunks of an upload. Thread-safe. Implemented by the package that knows files. */
public interface UploadNeedCheck {
    /** What the register says about an upload. */
    enum Verdict {
        /** The current version of its file, or kept for another reason. */
        NEEDED,
        /** Not needed, and it can never be committed any more. This is final. */
        NOT_NEEDED,
        /** Not known at the moment. */
        UNKNOWN
    }

    /** Asks the register, and seals it against an upload that is dead. Never fails. */
    CompletableFuture<Verdict> judge(Pin pin);

    /** Whether neither the current version nor a conflict has the upload. That alone is not final, because it may still be committed. */
    CompletableFuture<Boolean> isUnused(Pin pin);

    /** Uploads that this node itself has not finished. Their chunks stay on its disk even if it does not own them. */
    Predicate<VersionId> neededHere(Store.Snapshot tables);
}
