package io.keplerfs.backup.mirror;

import static io.keplerfs.base.wire.Codec.BOOLEAN;
import static io.keplerfs.base.wire.Codec.LONG;
import static io.keplerfs.base.wire.Codec.TEXT;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileSnapshot;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.backup.recovery.SettingsRisk;
import io.keplerfs.backup.site.BytesContent;
import io.keplerfs.backup.site.CheckedStream;
import io.keplerfs.backup.site.CopyCheck;
import io.keplerfs.backup.site.Fingerprint;
import io.keplerfs.backup.site.MirrorMark;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.backup.site.SourceNode.BackupOwner;
import io.keplerfs.backup.site.StoredContent;
import io.keplerfs.base.wire.Codec;
import io.keplerfs.base.wire.Fields;
import io.keplerfs.follow.targets.OperatorNeededException;
import io.keplerfs.inner.BucketRevision;
import io.keplerfs.json.NotesJson;
import io.keplerfs.restore.RestorePlan;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Says whose copies a site holds, and has what a restore needs to make that bucket anew. It is the file {@code .kepler/claim}:
 *
 * <pre>
 * {"format":1,"bucket":"photos","createdAt":1767225600000,"run":"00c0ffee00c0ffee","step":7,"serial":3,"forcedEpoch":0,
 *  "complete":true,"firstCompleteAt":1767225660000,"failedKeys":false,"indexSince":1767225660000,
 *  "owners":["5f0c..."],"keepsCatalog":true,"revision":115817712844800000,
 *  "settings":{"versioning":"on","holds":false,"notes":{}}}
 * </pre>
 *
 * <p>{@code complete} says that a pass over all files has ended. Without {@code indexSince}, readers ignore the index
 * of the backup. The settings never have the notes that a restore or a promotion leaves on a bucket.
 *
 * @param settings without mirrors and webhooks
 * @param mark how far the mirror had come when it wrote the claim
 * @param serial counts the claims that the source has written
 * @param forcedEpoch the last view that an operator had forced in the source, 0 for none
 * @param ownerTags of the cluster that has this target as its {@code backup}, see {@link BackupOwner}. Earlier releases ignore and drop them
 * @param keepsCatalog whether that cluster also writes the catalog. 0.1.0-M8 does not, and drops this field
 * @param revision of the settings. A restore compares it with that of the catalog
 */
public record MirrorClaim(
        String bucket,
        long createdMillis,
        BucketSettings settings,
        MirrorMark mark,
        long serial,
        long forcedEpoch,
        Coverage coverage,
        List<String> ownerTags,
        boolean keepsCatalog,
        long revision) {
    public MirrorClaim(
            String bucket,
            long createdMillis,
            BucketSettings settings,
            MirrorMark mark,
            long serial,
            long forcedEpoch,
            Coverage coverage) {
        this(
                bucket,
                createdMillis,
                settings,
                mark,
                serial,
                forcedEpoch,
                coverage,
                List.of(),
                false,
                BucketRevision.UNKNOWN);
    }

    /**
     * Tells a restore whether the site may lack files.
     *
     * @param isComplete whether a pass over all files has ended
     * @param firstCompleteMillis the date at which the first pass to this site ended, 0 if none has
     * @param indexSinceMillis the date from which on the site should have an index, 0 if it need not have one
     */
    public record Coverage(boolean isComplete, long firstCompleteMillis, boolean hasFailedKeys, long indexSinceMillis) {
        public static final Coverage NONE = new Coverage(false, 0, false, 0);

        public Coverage incomplete() {
            return new Coverage(false, firstCompleteMillis, hasFailedKeys, indexSinceMillis);
        }
    }

    /** The notes of a bucket, with each character escaped. */
    static final int MAX_BYTES = 8 * BucketSettings.MAX_NOTES_BYTES;

    private static final int FORMAT = 1;
    private static final Codec<MirrorClaim> JSON = Codec.object(MirrorClaim::shape);

    private static final Site.Description AS_JSON =
            new Site.Description("application/json", Map.of(), Notes.NONE, List.of());

    public static MirrorClaim of(BucketInfo source, MirrorMark mark, long serial, long forcedEpoch, Coverage coverage) {
        return new MirrorClaim(
                source.name(),
                source.createdAt().toEpochMilli(),
                RestorePlan.portable(source.settings()),
                mark,
                serial,
                forcedEpoch,
                coverage);
    }

    public boolean isOf(BucketInfo source) {
        return bucket.equals(source.name())
                && createdMillis == source.createdAt().toEpochMilli();
    }

    /** Names its bucket for an operator. */
    String owner() {
        return "the bucket " + bucket + " that was made at " + Instant.ofEpochMilli(createdMillis);
    }

    /** Empty if the file is no claim that this release can read. */
    public static Optional<MirrorClaim> read(Site.Content file) throws IOException {
        if (file.sizeBytes() == 0 || file.sizeBytes() > MAX_BYTES) {
            return Optional.empty();
        }
        try (InputStream bytes = file.peek(0, file.sizeBytes())) {
            return parse(new String(bytes.readAllBytes(), UTF_8));
        }
    }

    static Optional<MirrorClaim> parse(String text) {
        return JSON.parse(text);
    }

    String toJson() {
        return JSON.text(this);
    }

    private static MirrorClaim shape(Fields<MirrorClaim> json) {
        json.format(FORMAT);
        String bucket = json.field("bucket", MirrorClaim::bucket, TEXT);
        long createdMillis = json.field("createdAt", MirrorClaim::createdMillis, LONG);
        MirrorMark mark = new MirrorMark(
                json.field("run", of -> of.mark.run(), TEXT), json.field("step", of -> of.mark.step(), LONG));
        long serial = json.field("serial", MirrorClaim::serial, LONG);
        long forcedEpoch = json.field("forcedEpoch", MirrorClaim::forcedEpoch, LONG);
        Coverage coverage = new Coverage(
                json.field("complete", of -> of.coverage.isComplete, BOOLEAN),
                json.field("firstCompleteAt", of -> of.coverage.firstCompleteMillis, LONG),
                json.field("failedKeys", of -> of.coverage.hasFailedKeys, BOOLEAN),
                json.fieldUnless(0L, "indexSince", of -> of.coverage.indexSinceMillis, LONG));
        List<String> ownerTags = json.fieldUnless(List.of(), "owners", MirrorClaim::ownerTags, TEXT.list());
        boolean keepsCatalog = json.fieldUnless(false, "keepsCatalog", MirrorClaim::keepsCatalog, BOOLEAN);
        long revision = json.fieldUnless(BucketRevision.UNKNOWN, "revision", MirrorClaim::revision, LONG);
        BucketSettings settings =
                json.field("settings", MirrorClaim::settings, Codec.ofTree(NotesJson::of, NotesJson::settings));
        return new MirrorClaim(
                bucket,
                createdMillis,
                settings,
                mark,
                serial,
                forcedEpoch,
                coverage,
                ownerTags,
                keepsCatalog,
                revision);
    }

    /** @param seen the claim that it replaces */
    public void write(Site site, Optional<Site.Entry> seen, Instant now) throws IOException {
        Site.Content file = new BytesContent(toJson().getBytes(UTF_8), AS_JSON);
        Origin origin = new Origin(Fingerprint.of(AS_JSON), CheckedStream.sha256(file), now, mark);
        site.put(SiteKeys.CLAIM, origin, file, seen.map(Site.Entry::etag));
    }

    /** Refuses a bucket that holds the copies of a mirror. Two buckets that mirror each other would never come to rest. */
    public static void requireNoneIn(Bucket source) throws IOException {
        Optional<FileSnapshot> file = StoredContent.find(source, SiteKeys.CLAIM);
        Optional<MirrorClaim> claim = file.isEmpty() ? Optional.empty() : read(StoredContent.of(file.get()));
        if (claim.isPresent()) {
            throw new OperatorNeededException("the bucket " + source.name() + " is itself the mirror of "
                    + claim.get().owner()
                    + ", so it cannot be a source. If it has taken over for good, run 'kepler mirror promote "
                    + source.name() + "'");
        }
    }

    public MirrorClaim withSettings(BucketSettings others) {
        return new MirrorClaim(
                bucket, createdMillis, others, mark, serial, forcedEpoch, coverage, ownerTags, keepsCatalog, revision);
    }

    public MirrorClaim ownedBy(List<String> tags) {
        return ownedBy(tags, true);
    }

    MirrorClaim ownedBy(List<String> tags, boolean withCatalog) {
        boolean keeps = withCatalog && !tags.isEmpty();
        return new MirrorClaim(
                bucket, createdMillis, settings, mark, serial, forcedEpoch, coverage, tags, keeps, revision);
    }

    boolean bypassesCatalog() {
        return !ownerTags.isEmpty() && !keepsCatalog;
    }

    MirrorClaim atRevision(long number) {
        return new MirrorClaim(
                bucket, createdMillis, settings, mark, serial, forcedEpoch, coverage, ownerTags, keepsCatalog, number);
    }

    public SettingsRisk riskFor(BucketInfo other) {
        return new SettingsRisk(bucket, settings, other.name(), other.settings());
    }

    /** Empty also if the claim cannot be read. */
    public static Optional<MirrorClaim> at(Site site) throws IOException {
        try {
            Optional<Site.Opened> claim = site.openSmall(SiteKeys.CLAIM);
            return claim.isEmpty() ? Optional.empty() : read(claim.get().content());
        } catch (PreconditionFailedException replaced) {
            return steadilyAt(site);
        }
    }

    private static Optional<MirrorClaim> steadilyAt(Site site) throws IOException {
        Optional<Site.Entry> entry = site.stat(SiteKeys.CLAIM, Optional.empty());
        return entry.isEmpty()
                ? Optional.empty()
                : CopyCheck.steadily(site, entry.get(), claim -> read(site.open(claim)));
    }
}
