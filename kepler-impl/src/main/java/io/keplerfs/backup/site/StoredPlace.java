package io.keplerfs.backup.site;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Waiting;
import io.keplerfs.base.async.Futures;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.values.Target;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * Tells a mirror where its copies lie at the target. If they are below {@code .kepler/buckets/}, the file {@code places/TARGET/BUCKET} of
 * the system bucket has the name of the bucket at the target. Without that file, they are at the root.
 */
@NullMarked
public record StoredPlace(KeplerCluster cluster, Target target, String bucket) {
    public SitePlace read() throws KeplerException {
        return Waiting.forResult(readAsync());
    }

    public CompletableFuture<SitePlace> readAsync() {
        return system().getAsync(key())
                .thenApply(
                        home -> SitePlace.root(target, new String(home, UTF_8)).below(bucket))
                .exceptionallyCompose(Futures.fallback(NotFoundException.class, SitePlace.root(target, bucket)));
    }

    /** Returns whether the mirror has had another place. */
    @CanIgnoreReturnValue
    public boolean write(SitePlace place) throws KeplerException {
        if (read().equals(place)) {
            return false;
        } else if (place.isRoot()) {
            system().delete(key());
        } else {
            SystemBucket.create(cluster).put(key(), place.bucket().getBytes(UTF_8));
        }
        return true;
    }

    private Bucket system() {
        return cluster.bucket(SystemBucket.NAME);
    }

    private String key() {
        return "places/" + target.name() + "/" + bucket;
    }
}
