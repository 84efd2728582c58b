package io.keplerfs.admin;

import io.keplerfs.KeplerCluster;
import io.keplerfs.ProgressListener;
import io.keplerfs.text.Description;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Copies the current objects of a bucket at MinIO or any other S3 server into a cluster, with content type, metadata, headers and tags.
 * It only reads from the source. Immutable.
 *
 * <pre>{@code
 * Target minio = Target.s3("minio", endpoint, keyId, secret);
 * BucketImport.Report report = BucketImport.from(minio).into(cluster, "photos");
 * }</pre>
 *
 * <p>A repeated import copies only what has changed at the source. It replaces only files that an import from the same address and bucket
 * has written or found equal, and that nobody has changed since. A file that was deleted in the cluster is copied again, unless you choose {@link #withExistingOnly}. See docs/reference/s3.md.
 */
public final class BucketImport {
    /** The number of objects at a time, unless {@link #withParallelism} sets another. */
    public static final int DEFAULT_PARALLELISM = 16;

    private static final int MAX_PARALLELISM = 64;

    /** Says for which objects an import reads the tags. A change of tags alters neither the ETag nor the date of an object. */
    public enum Tags {
        /** Also for unchanged objects, which costs one request for each. */
        ALL,
        /** Only for the objects that it copies. */
        NEW,
        /** For none, as for an access key that may not read them. */
        NONE
    }

    /** What an import has done with one key, or would do in a dry run. */
    public enum Outcome {
        /** The object was copied, and its bytes match its ETag. */
        COPIED,
        /** The object was copied, and only its length was checked. Its ETag is no MD5, as with SSE-KMS, or checksums are off. */
        UNVERIFIED,
        /** Only the tags or the hold have changed, and the file has got them. */
        RETAGGED,
        /** The object was imported before, or the file is the same. */
        UNCHANGED,
        /** The file differs from the source, and was left in place because it was written or changed in the cluster. */
        KEPT,
        /** An earlier import has copied the file, and the source has deleted it since. It was left in place. */
        EXTRA,
        /** As {@link #EXTRA}, but the file was deleted. */
        DELETED,
        /** The object is damaged, or a call for it has failed. */
        FAILED,
        /** The source has listed the object, and deleted it before the import could read it. Or the import {@linkplain BucketImport#isExistingOnly adds no files}. */
        SKIPPED
    }

    /**
     * One key.
     *
     * @param key the same at the source and in the cluster
     * @param outcome what the import has done
     * @param sizeBytes the bytes that were copied, otherwise 0
     * @param detail the reason for people. It may be empty
     */
    public record Result(String key, Outcome outcome, long sizeBytes, String detail) {}

    /**
     * Sums up an import.
     *
     * @param counts the number of keys with each outcome that has occurred
     * @param copiedBytes the size of the objects that were copied
     * @param listed the number of objects that the source has listed. Each has one outcome. A file that the source no longer lists adds
     *     to the counts too, as extra or deleted, or as kept or failed if it could not be deleted
     */
    public record Report(Map<Outcome, Long> counts, long copiedBytes, long listed) {
        public Report {
            counts = Map.copyOf(counts);
        }

        /** The number of keys with this outcome. */
        public long count(Outcome outcome) {
            return counts.getOrDefault(outcome, 0L);
        }

        /** Whether the bucket has every object that the source has listed and that was not skipped: no key has failed, and no file was kept. */
        public boolean isComplete() {
            return count(Outcome.FAILED) == 0 && count(Outcome.KEPT) == 0;
        }
    }

    private final Target source;

    // Only with() changes these, in a copy that nobody else has seen.
    private String prefix = "";
    private boolean overwrites;
    private boolean deletes;
    private boolean existingOnly;
    private boolean dryRun;
    private boolean checksums = true;
    private boolean holds = true;
    private Tags tags = Tags.ALL;
    private int parallelism = DEFAULT_PARALLELISM;
    private Consumer<Result> results = result -> {};
    private ProgressListener progress = ProgressListener.NONE;

    private BucketImport(Target source) {
        this.source = source;
    }

    /**
     * Sends no request yet.
     *
     * @param source {@link Target#bucket()} names the bucket there, if it has another name than the one in the cluster
     * @throws IllegalArgumentException unless it is of the kind S3
     */
    public static BucketImport from(Target source) {
        if (source.kind() != Target.Kind.S3) {
            throw new IllegalArgumentException("an import reads from an S3 server, and target '" + source.name()
                    + "' has the kind " + source.kind().word());
        }
        return new BucketImport(source);
    }

    /**
     * Runs the import in this process, with memory that does not grow with the number of objects. It continues past objects that fail
     * while source and cluster respond, so check {@link Report#isComplete()}. An interrupt ends it. Each new version gets the hold of
     * its object, or else the default retention of the bucket.
     *
     * @param cluster embedded or remote
     * @param bucket created if it is missing
     * @throws io.keplerfs.NotFoundException if the source has no such bucket
     * @throws io.keplerfs.InvalidRequestException if the source is the backup of a mirror, which {@link MirrorCopy#restore} reads,
     *     or if the prefix is written as a path, such as {@code /dir/}, and matches no key
     * @throws IOException if the source or the cluster refuses the access key, or stays unavailable, or if the listing jumps or
     *     goes back. It is safe to repeat the call
     */
    public Report into(KeplerCluster cluster, String bucket) throws IOException {
        return SalvageProvider.find().runImport(this, cluster, bucket);
    }

    /** Sets {@link #prefix()}. */
    public BucketImport withPrefix(String value) {
        return with(changed -> changed.prefix = Objects.requireNonNull(value, "prefix"));
    }

    /** Sets {@link #overwrites()}. */
    public BucketImport withOverwrite(boolean value) {
        return with(changed -> changed.overwrites = value);
    }

    /** Sets {@link #deletes()}. */
    public BucketImport withDelete(boolean value) {
        return with(changed -> changed.deletes = value);
    }

    /** Sets {@link #isExistingOnly()}. */
    public BucketImport withExistingOnly(boolean value) {
        return with(changed -> changed.existingOnly = value);
    }

    /** Sets {@link #isDryRun()}. */
    public BucketImport withDryRun(boolean value) {
        return with(changed -> changed.dryRun = value);
    }

    /** Sets {@link #checksums()}. */
    public BucketImport withChecksums(boolean value) {
        return with(changed -> changed.checksums = value);
    }

    /** Sets {@link #holds()}. */
    public BucketImport withHolds(boolean value) {
        return with(changed -> changed.holds = value);
    }

    /** Sets {@link #tags()}. */
    public BucketImport withTags(Tags value) {
        return with(changed -> changed.tags = Objects.requireNonNull(value, "tags"));
    }

    /** Sets {@link #parallelism()}, from 1 to 64. */
    public BucketImport withParallelism(int value) {
        if (value < 1 || value > MAX_PARALLELISM) {
            throw new IllegalArgumentException("the parallelism is " + value + ", allowed are 1 to " + MAX_PARALLELISM);
        }
        return with(changed -> changed.parallelism = value);
    }

    /** Sets {@link #results()}. */
    public BucketImport withResults(Consumer<Result> listener) {
        return with(changed -> changed.results = Objects.requireNonNull(listener, "listener"));
    }

    /** Sets {@link #progress()}. */
    public BucketImport withProgress(ProgressListener listener) {
        return with(changed -> changed.progress = Objects.requireNonNull(listener, "listener"));
    }

    /** The server that is read. */
    public Target source() {
        return source;
    }

    /** Only keys that begin with this are imported, and they keep it. Default: empty. */
    public String prefix() {
        return prefix;
    }

    /** Whether the source also wins where a file would be {@linkplain Outcome#KEPT kept}. Default: false. */
    public boolean overwrites() {
        return overwrites;
    }

    /** Whether {@linkplain Outcome#EXTRA extra} files are deleted. They are not if the source lists no object at all. Default: false. */
    public boolean deletes() {
        return deletes;
    }

    /** Whether it {@linkplain Outcome#SKIPPED skips} each key without a file, so that no deleted file comes back. Default: false. */
    public boolean isExistingOnly() {
        return existingOnly;
    }

    /** Whether it only tells what it would do. It asks for the headers of each object that it would fetch, and checks no content. Default: false. */
    public boolean isDryRun() {
        return dryRun;
    }

    /** Whether an object fails if its bytes do not match its ETag. Turn it off for a server whose ETags only look like an MD5. Default: true. */
    public boolean checksums() {
        return checksums;
    }

    /**
     * Whether a file gets the retention and the legal hold of its object, which fails if the source hides them. Without that, the copy
     * of a locked object can be deleted. Default: true.
     */
    public boolean holds() {
        return holds;
    }

    /** Default: {@link Tags#ALL}. */
    public Tags tags() {
        return tags;
    }

    /** The number of objects at a time. */
    public int parallelism() {
        return parallelism;
    }

    /** Hears of each key. This listener and {@link #progress()} run on one thread at a time. */
    public Consumer<Result> results() {
        return results;
    }

    /** Hears how many bytes were fetched, of all objects together. The total is unknown. */
    public ProgressListener progress() {
        return progress;
    }

    private BucketImport with(Consumer<BucketImport> change) {
        BucketImport copy = new BucketImport(source);
        copy.prefix = prefix;
        copy.overwrites = overwrites;
        copy.deletes = deletes;
        copy.existingOnly = existingOnly;
        copy.dryRun = dryRun;
        copy.checksums = checksums;
        copy.holds = holds;
        copy.tags = tags;
        copy.parallelism = parallelism;
        copy.results = results;
        copy.progress = progress;
        change.accept(copy);
        return copy;
    }

    @Override
    public String toString() {
        return new Description("BucketImport")
                .with("source", source)
                .with("prefix", prefix())
                .with("overwrites", overwrites())
                .with("deletes", deletes())
                .with("dryRun", isDryRun())
                .toString();
    }
}
