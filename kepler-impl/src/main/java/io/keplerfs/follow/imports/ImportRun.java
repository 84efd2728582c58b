package io.keplerfs.follow.imports;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.NotFoundException;
import io.keplerfs.admin.BucketImport;
import io.keplerfs.follow.mirror.FileWalk;
import io.keplerfs.follow.mirror.SiteKeys;
import io.keplerfs.follow.s3.S3Source;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Runs one import. It walks the listings of source and bucket side by side, so no key costs a lookup in the cluster. Only speed depends
 * on the order in which the source lists. All state belongs to the caller's thread.
 */
public final class ImportRun {
    private final BucketImport options;
    private final KeplerCluster cluster;
    private final Bucket bucket;
    private final S3Source source;
    private final ImportTally tally;
    private final ObjectImport objects;
    private final TargetLink link;

    private final Queue<FileInfo> files = new ArrayDeque<>();
    private Optional<ListOptions> nextFiles = Optional.empty();
    private boolean hasBucket;

    /** Set before the first key is submitted. The workers read it. */
    private volatile boolean encrypts;

    /** The highest key that the source has listed. No key is empty. */
    private String highest = "";

    /** What to do with a key, given the file that has it. */
    private interface Step {
        Optional<BucketImport.Result> run(Optional<FileInfo> file) throws IOException;
    }

    /** The caller closes the link. */
    public ImportRun(BucketImport options, KeplerCluster cluster, String name, TargetLink link) {
        this.options = options;
        this.cluster = cluster;
        this.link = link;
        this.bucket = cluster.bucket(name);
        this.source = new S3Source(link, link.target().bucket().orElse(name));
        this.tally = new ImportTally(options);
        this.objects = new ObjectImport(
                options,
                source,
                bucket,
                () -> encrypts,
                () -> VersionId.notBefore(
                        link.clock().wall().toEpochMilli(), link.random().nextLong()),
                tally);
    }

    public BucketImport.Report run() throws IOException {
        FileWalk.execute(
                link,
                options.parallelism(),
                failed -> tally.add(
                        new BucketImport.Result(failed.key(), BucketImport.Outcome.FAILED, 0, failed.detail())),
                walk -> {
                    submitAll(walk);
                    return walk.report(Optional.empty());
                });
        return tally.report();
    }

    private void submitAll(FileWalk walk) throws IOException {
        S3Source.Page page = walk.insist(() -> source.list(options.prefix(), Optional.empty()));
        walk.insist(this::refuseBackup);
        hasBucket = walk.insist(this::findOrCreateBucket);
        nextFiles = Optional.of(ListOptions.prefix(options.prefix())).filter(any -> hasBucket);
        while (true) {
            for (S3Source.Listed object : page.objects()) {
                submitObject(walk, object);
            }
            Optional<String> next = page.next();
            if (next.isEmpty()) {
                break;
            }
            page = walk.insist(() -> source.list(options.prefix(), next));
        }
        while (peekFile(walk).isPresent()) {
            submitFileAlone(walk, files.remove(), !highest.isEmpty());
        }
    }

    /** The objects of a backup have escaped names, and may be cipher text. */
    private boolean refuseBackup() throws IOException {
        if (SiteKeys.CLAIM.startsWith(options.prefix()) && source.lists(SiteKeys.CLAIM)) {
            throw new InvalidRequestException(
                    "the source is the backup of a mirror. Fetch its files with 'kepler mirror restore'");
        }
        return true;
    }

    /** Returns whether it exists then. An access key that may not create buckets can import into one that exists. */
    private boolean findOrCreateBucket() throws IOException {
        try {
            encrypts = cluster.bucketInfo(bucket.name()).settings().notes().containsKey(S3Notes.ENCRYPTION);
        } catch (NotFoundException absent) {
            if (options.isDryRun()) {
                return false;
            }
            cluster.createBucket(bucket.name());
        }
        return true;
    }

    private void submitObject(FileWalk walk, S3Source.Listed object) throws IOException {
        String key = object.key();
        Step step = file -> objects.ofObject(object, file);
        if (RegisterKey.compareKeys(key, highest) <= 0) {
            submit(walk, key, Optional.empty(), !hasBucket, step);
            return;
        }
        highest = key;
        while (peekFile(walk)
                .filter(file -> RegisterKey.compareKeys(file.key(), key) < 0)
                .isPresent()) {
            submitFileAlone(walk, files.remove(), true);
        }
        boolean hasFile = peekFile(walk).filter(file -> file.key().equals(key)).isPresent();
        submit(walk, key, hasFile ? Optional.of(files.remove()) : Optional.empty(), true, step);
    }

    private void submitFileAlone(FileWalk walk, FileInfo listed, boolean mayDelete) {
        if (ImportMark.in(listed, source.address()).isPresent()) {
            submit(
                    walk,
                    listed.key(),
                    Optional.of(listed),
                    true,
                    file -> file.isEmpty() ? Optional.empty() : objects.ofFileAlone(file.get(), mayDelete));
        }
    }

    private Optional<FileInfo> peekFile(FileWalk walk) throws IOException {
        while (files.isEmpty() && nextFiles.isPresent()) {
            ListOptions asked = nextFiles.get();
            ListPage page = walk.insist(() -> bucket.listPage(asked));
            files.addAll(page.files());
            nextFiles = page.next().map(asked::withAfter);
        }
        return Optional.ofNullable(files.peek());
    }

    /** @param isKnown whether the first attempt can rely on the listing. A later one looks again, because the file may have changed */
    private void submit(FileWalk walk, String key, Optional<FileInfo> listed, boolean isKnown, Step step) {
        AtomicBoolean trustsListing = new AtomicBoolean(isKnown);
        walk.submit(key, () -> {
            Optional<BucketImport.Result> result;
            try {
                result = step.run(trustsListing.getAndSet(false) ? listed : bucket.find(key));
            } catch (IllegalArgumentException unfit) { // such as a key or metadata that is too long
                throw new InvalidRequestException(String.valueOf(unfit.getMessage()), unfit);
            }
            result.ifPresent(tally::add);
            return Optional.empty();
        });
    }
}
