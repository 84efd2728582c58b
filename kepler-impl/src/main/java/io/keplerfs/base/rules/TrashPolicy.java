package io.keplerfs.base.rules;

import io.keplerfs.BucketSettings;
import io.keplerfs.NotFoundException;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.policy.Policy;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.text.S3Notes;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/** Lets a gateway judge a request for a trash by the present policy of its bucket too. The trash has that bucket's content. */
@NullMarked
public final class TrashPolicy {
    /** Has the policy of the bucket. Only a gateway's copy of the settings has this note. */
    private static final String NOTE = "kepler.trash.policy";

    private TrashPolicy() {}

    /** Completes with the settings by which a gateway judges requests. They differ from the stored ones only for a trash. */
    public static CompletableFuture<BucketSettings> addTo(
            String name, BucketSettings stored, Function<String, CompletableFuture<BucketSettings>> settingsOf) {
        String bucket = UploadPath.isTrash(name) ? stored.notes().get(UploadPath.TRASH_MARK) : null;
        if (bucket == null) {
            return CompletableFuture.completedFuture(stored);
        }
        return settingsOf
                .apply(bucket)
                .exceptionallyCompose(Futures.fallback(NotFoundException.class, BucketSettings.DEFAULTS))
                .thenApply(ofBucket -> {
                    String policy = ofBucket.notes().get(S3Notes.POLICY);
                    return policy == null ? stored : stored.withNote(NOTE, policy);
                });
    }

    /** Adds the denials that {@link #addTo} has put into these notes. */
    static Policy extend(Policy own, Map<String, String> notes) {
        String bucket = notes.get(UploadPath.TRASH_MARK);
        String policy = notes.get(NOTE);
        return bucket == null || policy == null ? own : own.asTrashOf(bucket, Policy.stored(bucket, policy));
    }
}
