package io.keplerfs.backup.imports;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.admin.BucketImport;
import io.keplerfs.backup.restore.FileWalk;
import io.keplerfs.backup.s3.S3Source;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.restore.RestoreDestination;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.text.Excerpt;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;

/**
 * Runs one import. It walks the listings of source and bucket side by side, so no key costs a lookup in the cluster. A server may list
 * in its own order. All state belongs to the caller's thread.
 */
public final class ImportRun {
    private final BucketImport options;
    private final RestoreDestination destination;
    private final Bucket bucket;
    private final S3Source source;
    private final ImportTally tally;
    private final ObjectImport objects;
    private final TargetLink link;

    private final Queue<FileInfo> files = new ArrayDeque<>();
    private Optional<ListOptions> nextFiles = Optional.empty();
    private boolean hasBucket;

    /** Read again for each page, because an import may take days. The workers read it. */
    private volatile RestorePlan plan;

    /** The highest key that the source has listed. No key is empty. */
    private String highest = "";

    /** What to do with a key, given the file that has it. */
    private interface Step {
        Optional<BucketImport.Result> run(Optional<FileInfo> file) throws IOException;
    }

    /** The caller closes the link. */
    public ImportRun(BucketImport options, KeplerCluster cluster, String name, TargetLink link) {
        if (!link.target().prefix().isEmpty()) {
            throw new IllegalArgumentException(
                    "the source of an import takes no field 'prefix'. Select the keys with the prefix of the import");
        }
        this.options = options;
        this.destination = new RestoreDestination(cluster, name);
        this.link = link;
        this.bucket = cluster.bucket(name);
        this.plan = RestorePlan.ofImport(name, BucketSettings.DEFAULTS);
        this.source = new S3Source(link, link.target().bucket().orElse(name));
        this.tally = new ImportTally(options);
        this.objects = new ObjectImport(
                options,
                source,
                bucket,
                () -> plan,
                link.clock(),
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
        S3Source.Page page = firstFilledPage(walk);
        if (page.objects().isEmpty()) {
            walk.insist(this::refuseMistakenPrefix);
        }
        walk.insist(this::refuseBackup);
        hasBucket = walk.insist(this::findOrCreateBucket);
        if (options.holds()) {
            walk.insist(source::findObjectLock);
        } else {
            source.ignoreHolds();
        }
        nextFiles = Optional.of(ListOptions.prefix(options.prefix())).filter(any -> hasBucket);
        walk.continueWhile(this::askBothSides, failure -> true);
        while (true) {
            tally.listed(page.objects().size());
            for (S3Source.Listed object : page.objects()) {
                submitObject(walk, object);
            }
            Optional<String> next = page.next();
            if (next.isEmpty()) {
                break;
            }
            page = walk.insist(() -> source.list(options.prefix(), next));
            walk.insist(this::readSettings);
        }
        while (peekFile(walk).isPresent()) {
            submitFileAlone(walk, files.remove(), !highest.isEmpty());
        }
    }

    /** A page may have only delete markers. */
    private S3Source.Page firstFilledPage(FileWalk walk) throws IOException {
        S3Source.Page page = walk.insist(() -> source.list(options.prefix(), Optional.empty()));
        while (page.objects().isEmpty() && page.next().isPresent()) {
            Optional<String> next = page.next();
            page = walk.insist(() -> source.list(options.prefix(), next));
        }
        return page;
    }

    /** For a prefix without objects. That is no mistake by itself, but a prefix that is written as a path or a pattern is. */
    private boolean refuseMistakenPrefix() throws IOException {
        String prefix = options.prefix();
        String ofBucket = Pattern.quote(link.target().bucket().orElse(bucket.name()));
        String meant = prefix.replace('\\', '/').replaceAll("^(s3://|\\.?/+)?(" + ofBucket + "/)?|\\*+$", "");
        if (meant.equals(prefix)
                || destination.hasFiles(prefix)
                || (!prefix.startsWith("/") && !source.hasAny(meant))) {
            return true;
        }
        throw new InvalidRequestException("no key of the source begins with '" + Excerpt.of(prefix)
                + "'. A prefix is no path and no pattern. "
                + (meant.isEmpty() ? "Leave it out to import every key" : "Try '" + Excerpt.of(meant) + "'"));
    }

    /** Fails if the source or the cluster is down, refuses its access key, or has lost the bucket. */
    private boolean askBothSides() throws IOException {
        if (hasBucket) {
            bucket.listPage(ListOptions.prefix(options.prefix()).withPageSize(1));
        }
        return source.hasAny(options.prefix());
    }

    /** The objects of a backup have escaped names, and may be cipher text. */
    private boolean refuseBackup() throws IOException {
        if (SiteKeys.CLAIM.startsWith(options.prefix()) && source.lists(SiteKeys.CLAIM)) {
            throw new InvalidRequestException("the source is the backup of a mirror, because it has the object "
                    + SiteKeys.CLAIM + ". Fetch its files with 'kepler mirror restore'");
        }
        return true;
    }

    /** Returns whether it exists then. An access key that may not create buckets can import into one that exists. */
    private boolean findOrCreateBucket() throws IOException {
        boolean exists = readSettings();
        if (!exists && !options.isDryRun()) {
            destination.cluster().createBucket(bucket.name());
        }
        return exists || !options.isDryRun();
    }

    /** Returns whether the bucket exists. */
    private boolean readSettings() throws IOException {
        Optional<BucketInfo> found = destination.find();
        found.ifPresent(info -> plan = RestorePlan.ofImport(bucket.name(), info.settings()));
        return found.isPresent();
    }

    private void submitObject(FileWalk walk, S3Source.Listed object) throws IOException {
        String key = object.key();
        Step step = file -> Optional.of(objects.ofObject(object, file));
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
