package io.keplerfs.folder;

import io.keplerfs.PreconditionFailedException;
import io.keplerfs.folder.FolderRisk.Kind;
import io.keplerfs.work.Retry;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/** Stops one call before it deletes or replaces more than its caller wants. Thread-safe. */
final class FolderGuards {
    private final String what;
    private final FolderOptions options;
    private final FolderRun.Plan plan;
    private final AtomicLong deletes = new AtomicLong();

    FolderGuards(String what, FolderOptions options, FolderRun.Plan plan) {
        this.what = what;
        this.options = options;
        this.plan = plan;
    }

    /** Refuses a call that would exceed the limit, before it changes anything. A dry run first lists its files. */
    void checkLimitAhead() throws IOException {
        if (options.maxDelete().isPresent() && !options.dryRun()) {
            checkLimit(countDeletes());
        }
    }

    void checkLimit(long files) throws PreconditionFailedException {
        long limit = options.maxDelete().orElse(Long.MAX_VALUE);
        if (files > limit) {
            throw new PreconditionFailedException(wouldDelete(files) + ", and the limit is " + limit
                    + ". Check the list of a dry run, and raise the limit if it is right");
        }
    }

    /** Called before each delete, because files can appear after they were counted. */
    void claimDelete() throws IOException {
        long limit = options.maxDelete().orElse(Long.MAX_VALUE);
        if (!options.dryRun() && deletes.incrementAndGet() > limit) {
            throw new IOException("not deleted, because the limit of " + limit + " deletes is reached");
        }
    }

    /** An empty source may be a mount point without its volume. So the caller must confirm the deletes, or have limited them. */
    void confirmIfEmpty(Retry.Call<Boolean> sourceIsEmpty) throws IOException {
        boolean needsConsent =
                asks() || (!options.dryRun() && options.maxDelete().isEmpty());
        if (!needsConsent || !options.deletes() || !sourceIsEmpty.run()) {
            return;
        }
        long files = countDeletes();
        if (asks()) {
            confirm(new FolderRisk(Kind.EMPTY_SOURCE, files));
        } else if (files > 0) {
            throw new PreconditionFailedException(wouldDelete(files) + ", because its source has no file to sync."
                    + " Nothing was changed. If that is intended, allow the deletes with withMaxDelete (--max-delete)");
        }
    }

    private String wouldDelete(long files) {
        return what + " would delete " + files + (files == 1 ? " file" : " files");
    }

    void confirmOverwrites(Retry.Call<Long> files) throws IOException {
        if (asks() && !options.putOptions().onlyIfAbsent()) {
            confirm(new FolderRisk(Kind.OVERWRITE, files.run()));
        }
    }

    private boolean asks() {
        return options.confirmation().isPresent() && !options.dryRun();
    }

    private void confirm(FolderRisk risk) throws PreconditionFailedException {
        Predicate<FolderRisk> confirmation = options.confirmation().orElseThrow();
        if (risk.files() != 0 && !confirmation.test(risk)) {
            throw new PreconditionFailedException(what + " was not confirmed");
        }
    }

    /** Files that fail here fail again in the call itself, which reports them. */
    private long countDeletes() throws IOException {
        try {
            return FolderRun.execute(what, options.forRehearsal(), plan).deleted();
        } catch (FolderException incomplete) {
            if (incomplete.stoppedEarly() && incomplete.getCause() instanceof IOException reason) {
                throw reason;
            }
            return incomplete.report().deleted();
        }
    }
}
