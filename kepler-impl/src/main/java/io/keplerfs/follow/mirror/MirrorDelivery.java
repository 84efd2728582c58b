package io.keplerfs.follow.mirror;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.Change;
import io.keplerfs.CorruptFileException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.cluster.register.ChangeCursor;
import io.keplerfs.follow.feed.Delivery;
import io.keplerfs.follow.targets.KeyRefusedException;
import io.keplerfs.follow.targets.TargetLink;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/** Keeps a site equal to a bucket. The {@link ClaimGuard} decides whether it may write, and {@link KeyCopy} writes. */
public final class MirrorDelivery implements Delivery {
    /** Also a quiet mirror notices a target that is down, was adopted by another bucket, or has stopped keeping versions. */
    private static final Duration CHECK_EVERY = Duration.ofMinutes(1);

    private final Bucket source;
    private final Site site;
    private final TargetLink link;
    private final MirrorOptions options;
    private final ClaimGuard guard;
    private final KeyCopy copy;
    private long checkedNanos;

    /** The delivery closes the site. */
    public MirrorDelivery(
            KeplerCluster cluster,
            BucketInfo source,
            MirrorOptions options,
            Site site,
            TargetLink link,
            SourceNode node) {
        this.source = cluster.bucket(source.name());
        this.site = site;
        this.link = link;
        this.options = options;
        this.guard = new ClaimGuard(cluster, source, site, link, node);
        this.copy = new KeyCopy(this.source, site, guard, link, options.deletes());
    }

    @Override
    public void begin(Position position) throws IOException {

        requireHistory();
        guard.begin(position);
        checkedNanos = link.clock().nanoTime();
    }

    private void requireHistory() throws IOException {
        MirrorTrial.requireHistory(site, options);
    }

    @Override
    public void tick(BucketInfo now) throws IOException {
        if (guard.hasOtherSettings(now) || link.clock().nanoTime() - checkedNanos >= CHECK_EVERY.toNanos()) {
            requireHistory();
            guard.check(now);
            checkedNanos = link.clock().nanoTime();
        }
    }

    @Override
    public void beforeChanges() throws IOException {
        guard.advance();
    }

    @Override
    public void afterChanges(boolean hasPassedAllFiles, boolean hasFailedKeys) throws IOException {
        guard.tell(hasPassedAllFiles, hasFailedKeys);
    }

    @Override
    public long deliver(Change change) throws IOException {
        try {
            return copy.run(change.key());
        } catch (InvalidRequestException | CorruptFileException onlyThisFile) {
            throw new KeyRefusedException(String.valueOf(onlyThisFile.getMessage()), onlyThisFile);
        }
    }

    @Override
    public Optional<String> compare(String position, Consumer<String> differing) throws IOException {
        return new ListingComparison(source, site, options.deletes()).step(position, differing);
    }

    /** Unless the cursor is only too old, the cluster has lost a part of its past. The backup may be all that is left of it. */
    @Override
    public void cursorExpired(Duration lag, String why) throws IOException {
        if (!why.contains(ChangeCursor.TOO_OLD)) {
            throw guard.doubt(why.replaceFirst("\\. Begin again.*", ""));
        }
    }

    @Override
    public void close() {
        site.close();
    }
}
