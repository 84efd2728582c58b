package io.keplerfs.backup.mirror;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.CorruptFileException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.VersionPage;
import io.keplerfs.backup.site.MirrorMark;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.backup.site.SourceNode;
import io.keplerfs.follow.feed.Delivery;
import io.keplerfs.follow.feed.DeliveryTurns;
import io.keplerfs.follow.targets.OperatorNeededException;
import io.keplerfs.follow.targets.TargetDownException;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.inner.BucketRevision;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.restore.ComparisonText;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.text.Excerpt;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Lets a mirror write only while the site holds the copies of this very bucket, and the bucket has not gone back in time.
 *
 * <p>Before each page of changes the source stores a new {@link MirrorMark}. Each copy carries its mark, and the claim carries at
 * least the first one of each run. A cluster that was put back to a snapshot has forgotten the later marks. It finds one in the claim
 * before it writes anything, or in a copy before it replaces that copy.
 *
 * <p>Only {@link #mark}, {@link #hasLastStep}, {@link #hasWritten}, {@link #requireRunning}, {@link #requireUnpromoted},
 * {@link #requireNotNewer} and {@link #sendSettings} run on several threads.
 */
public final class ClaimGuard {
    /** Each claim is one more version at the target, and servers limit the versions of one key. */
    private static final Duration RENEW_AFTER = Duration.ofHours(6);

    /** A mirror to KeplerFS begins a write only if it has seen its claim within this time. A promotion waits for so long. */
    public static final Duration CLAIM_HOLDS = Duration.ofSeconds(1);

    private final Site site;
    private final TargetLink link;
    private volatile MirrorRuns.Stored stored;
    private final SourceNode node;
    private final Bucket files;
    private final DeliveryTurns turns;
    private volatile BucketInfo source;
    private volatile Optional<Delivery.Position> follower = Optional.empty();
    private volatile Optional<Found> found = Optional.empty();
    private volatile MirrorRuns runs = MirrorRuns.NONE;

    /** Whether the claim was read for the present step. Only a page with one change skips that, so one thread makes up for it. */
    private volatile boolean isChecked = true;

    /** The last step that this delivery has taken or read. */
    private volatile Optional<MirrorMark> lastSeen = Optional.empty();

    private final AtomicBoolean hasSeenOtherWriter = new AtomicBoolean();

    private volatile long stepAtBegin;
    private volatile long claimHoldsUntilNanos;

    private record Found(Site.Entry entry, MirrorClaim claim) {}

    public ClaimGuard(KeplerCluster cluster, BucketInfo source, Site site, TargetLink link, SourceNode node) {
        this.node = node;
        this.files = cluster.bucket(source.name());
        this.site = site;
        this.link = link;
        this.turns = new DeliveryTurns(link.clock());
        this.source = source;
        this.stored = MirrorRuns.Stored.in(cluster, source.name(), link.target().name());
    }

    /** Checks the claim, or claims a site that is empty. */
    void begin(Delivery.Position position, MirrorRuns.Outage outage) throws IOException {
        stored = stored.waitingOut(outage);
        follower = Optional.of(position);
        readClaim();
        MirrorRuns known = stored.read();
        requireOwn(known);
        stepAtBegin = known.runs().isEmpty() ? 0 : known.last().step();
        if (found.isEmpty()) {
            try {
                MirrorClaim.requireNoneIn(files);
            } catch (CorruptFileException unreadable) {
                // One bad file must not keep all others from an empty site. The mirror lists it among its failed files.
            }
            if (!known.runs().isEmpty() && site.wasPromoted()) {
                throw new OperatorNeededException("the bucket at the target was promoted, so it is the live one."
                        + " To go back, see docs/operating/second-site.md");
            }
            MirrorTrial.requireOwnFolder(site, link.target());
            Site.forEach(
                    site::list,
                    listed -> requireNoFile(listed, source, link.target().name()));
        }
        if (found.isEmpty() || hasGoneBack(known)) {
            // The site may lack any file that it was sent.
            position.forget();
            runs = stored.change(this::nextStep);
            lastSeen = Optional.of(mark());
            writeClaim(
                    found.isEmpty() && hasNothingToBackUp()
                            ? completeWithoutIndex()
                            : coverage().incomplete());
        }
    }

    /** The backup of an empty bucket is whole at once. Otherwise a kill in its first second would keep the next cluster unready. */
    private boolean hasNothingToBackUp() throws IOException {
        if (node.ownerOf(link.target()).isEmpty()) {
            return false;
        }
        VersionPage first = files.versions().listPage(ListOptions.prefix("").withPageSize(1), Optional.empty());
        return first.versions().isEmpty() && first.next().isEmpty();
    }

    private MirrorClaim.Coverage completeWithoutIndex() {
        return new MirrorClaim.Coverage(true, link.clock().wall().toEpochMilli(), false, 0);
    }

    /** Checks the claim again, and brings the settings in it up to date. */
    void check(BucketInfo now) throws IOException {
        source = now;
        if (hasOtherSettings(now)) {
            advance();
        } else {
            check();
        }
    }

    void check() throws IOException {
        turns.atClaim(() -> {
            requireClaim();
            requireCurrent(stored.read());
            isChecked = true;
        });
    }

    /**
     * Runs after a file was read, and before its copy is written. So no restore brings a file back into a bucket that lacks the
     * denials or the encryption under which it was stored.
     */
    void sendSettings() throws IOException {
        if (lacks(readSource())) {
            turns.atClaim(() -> {
                // Another thread may have written the claim meanwhile.
                if (lacks(readSource())) {
                    check();
                    writeClaim(coverage());
                }
            });
        }
    }

    /** If settings have changed and changed back, the catalog may have those in between, with a higher revision than the claim. */
    private boolean lacks(BucketRevision newest) {
        return hasOtherSettings(newest.info())
                || (!ownerTags().isEmpty() && found.orElseThrow().claim().revision() < newest.number());
    }

    private BucketRevision readSource() throws IOException {
        BucketRevision newest = InnerBucket.require(files).revision();
        if (!newest.info().createdAt().equals(source.createdAt())) {
            throw new IOException("the bucket was deleted and created again");
        }
        return newest;
    }

    private void checkIfSkipped() throws IOException {
        if (!isChecked) {
            check();
        }
    }

    /** Writes into the claim how far the follower has come. A site stays complete while a later pass only checks its files. */
    void tell(boolean hasPassedAllFiles, boolean hasFailedKeys, boolean hasIndex) throws IOException {
        if (!coverageWith(hasPassedAllFiles, hasFailedKeys, hasIndex).equals(coverage())) {
            takeStep();
            writeClaim(coverageWith(hasPassedAllFiles, hasFailedKeys, hasIndex));
        }
    }

    private MirrorClaim.Coverage coverageWith(boolean hasPassedAllFiles, boolean hasFailedKeys, boolean hasIndex) {
        MirrorClaim.Coverage told = coverage();
        long nowMillis = link.clock().wall().toEpochMilli();
        return hasPassedAllFiles
                ? new MirrorClaim.Coverage(
                        true,
                        told.firstCompleteMillis() > 0 ? told.firstCompleteMillis() : nowMillis,
                        hasFailedKeys,
                        indexSince(told, hasIndex, nowMillis))
                : told;
    }

    /** A backup that was made without an index needs one from the time on at which it has got it. A new one needs it at once. */
    private long indexSince(MirrorClaim.Coverage told, boolean hasIndex, long nowMillis) {
        if (told.indexSinceMillis() == 0 && (hasIndex || told.firstCompleteMillis() == 0)) {
            return nowMillis;
        }
        return told.indexSinceMillis();
    }

    MirrorClaim.Coverage coverage() {
        return found.map(seen -> seen.claim().coverage()).orElse(MirrorClaim.Coverage.NONE);
    }

    boolean hasOtherSettings(BucketInfo now) {
        return found.isEmpty()
                || !found.get().claim().settings().equals(RestorePlan.portable(now.settings()))
                || !owned(found.get().claim()).equals(found.get().claim());
    }

    /** A claim of 0.1.0-M8 tells a restore that the catalog is outdated. Its successors say so too, until the catalog is up to date. */
    private MirrorClaim owned(MirrorClaim claim) {
        boolean keepsCatalog =
                found.filter(seen -> seen.claim().bypassesCatalog()).isEmpty()
                        || node.ownerOf(link.target())
                                .filter(owner -> owner.keepsCatalog().getAsBoolean())
                                .isPresent();
        return claim.ownedBy(ownerTags(), keepsCatalog);
    }

    /** A node without the setting keeps the tags, because another node of its cluster may have that setting. */
    private List<String> ownerTags() {
        return node.ownerOf(link.target())
                .map(owner -> owner.tags().get())
                .orElseGet(() -> found.map(seen -> seen.claim().ownerTags()).orElse(List.of()));
    }

    /** Checks the claim again, and makes the mark for the next copies. */
    void advance() throws IOException {
        takeStep();
        if (hasOtherSettings(source) || isOutdated(found.orElseThrow())) {
            writeClaim(coverage());
        }
    }

    /** Makes the mark for the next copy, and leaves the claim unread unless a copy is to be replaced or deleted. */
    void advanceUnchecked() throws IOException {
        if (runs.runs().isEmpty() || hasOtherSettings(source) || isOutdated(found.orElseThrow())) {
            advance();
            return;
        }
        try {
            storeStep();
        } catch (OperatorNeededException | TargetDownException perhapsOfAnOldClaim) {
            advance();
            return;
        }
        isChecked = false;
        requireUnpromoted();
    }

    /** The failure ends this delivery, and the next one finds out what has become of the site. */
    void requireUnpromoted() throws IOException {
        if (link.target().kind() != Target.Kind.KEPLER || !link.clock().isDue(claimHoldsUntilNanos)) {
            return;
        }
        long untilNanos = link.clock().after(CLAIM_HOLDS);
        Found known = found.orElseThrow();
        if (!site.stat(SiteKeys.CLAIM, Optional.empty()).equals(Optional.of(known.entry()))
                && MirrorClaim.at(site)
                        .filter(claim -> claim.createdMillis() == known.claim().createdMillis())
                        .isEmpty()) {
            throw new TargetDownException("the target's file " + SiteKeys.CLAIM + " is no longer that of this bucket");
        }
        claimHoldsUntilNanos = untilNanos;
    }

    /** Fails if the mirror was paused or removed. */
    void requireRunning() throws IOException {
        if (follower.isPresent()) {
            follower.get().requireRunning();
        }
    }

    MirrorMark mark() {
        return runs.last();
    }

    /** Whether a step of another delivery was found since the last call. */
    boolean pollOtherWriter() {
        return hasSeenOtherWriter.getAndSet(false);
    }

    /** Whether no other node has begun a page since this one has begun its own. */
    boolean hasLastStep() throws IOException {
        MirrorRuns known = stored.read();
        return !known.runs().isEmpty() && known.last().equals(mark());
    }

    /** Whether this delivery has written the copy. A write that fails halfway ends its delivery. */
    boolean hasWritten(Origin copy) {
        return copy.mark().run().equals(mark().run()) && copy.mark().step() > stepAtBegin;
    }

    /** Empty if this delivery has taken none. */
    Optional<Long> lastStep() {
        return runs.runs().isEmpty() ? Optional.empty() : Optional.of(mark().step());
    }

    /** Refuses to replace or delete a copy that was made after the state to which the source has gone back. */
    void requireNotNewer(Site.Entry copy) throws IOException {
        checkIfSkipped();
        requireUnpromoted();
        requireSameHistory(found.orElseThrow().claim());
        Optional<MirrorMark> mark = copy.origin().map(Origin::mark);
        // Another node may have taken steps since this one has read the runs.
        if (mark.isPresent() && runs.isBehind(mark.get()) && stored.read().isBehind(mark.get())) {
            throw doubt("the target has a copy of '" + Excerpt.of(copy.key())
                    + "' that is newer than the state of the cluster");
        }
    }

    /** Stops the mirror until an operator adopts the site. */
    OperatorNeededException doubt(String why) throws IOException {
        stored.change(present -> present.withDoubt(why));
        return wentBack(why);
    }

    private void takeStep() throws IOException {
        turns.atClaim(() -> {
            requireClaim();
            storeStep();
            isChecked = true;
        });
    }

    private void storeStep() throws IOException {
        runs = stored.change(present -> {
            requireCurrent(present);
            return nextStep(present);
        });
        lastSeen = Optional.of(mark());
    }

    private MirrorRuns nextStep(MirrorRuns present) throws OperatorNeededException {
        requireOwn(present);
        return present.advance(
                node.start(), found.map(seen -> seen.claim().mark().run()).orElse(""));
    }

    /** A cache may have older settings than the claim, so this reads them itself. */
    private void writeClaim(MirrorClaim.Coverage coverage) throws IOException {
        turns.atClaim(() -> writeClaim(readSource(), coverage));
    }

    private void writeClaim(BucketRevision newest, MirrorClaim.Coverage coverage) throws IOException {
        source = newest.info();
        long serial = 1
                + Math.max(
                        runs.serial(), found.map(seen -> seen.claim().serial()).orElse(0L));
        long forcedEpoch = found.map(seen -> seen.claim().forcedEpoch())
                .orElse(node.forcedEpoch().getAsLong());
        requireRunning();
        try {
            owned(MirrorClaim.of(newest.info(), mark(), serial, forcedEpoch, coverage))
                    .atRevision(newest.number())
                    .write(site, found.map(Found::entry), link.clock().wall());
        } catch (PreconditionFailedException otherWriter) {
            throw new TargetDownException("another node has just written " + SiteKeys.CLAIM, otherWriter);
        }
        stored.change(present -> present.has(mark()) ? present.withSerial(serial) : present);
        requireClaim();
    }

    private boolean hasGoneBack(MirrorRuns known) {
        return found.orElseThrow().claim().serial() < known.serial();
    }

    /** The failure ends this delivery, and the next one begins with every file. */
    private void requireCurrent(MirrorRuns known) throws IOException {
        requireOwn(known);
        if (!known.runs().isEmpty() && !lastSeen.equals(Optional.of(known.last()))) {
            lastSeen = Optional.of(known.last());
            hasSeenOtherWriter.set(true);
        }
        if (hasGoneBack(known)) {
            throw new TargetDownException(
                    "the target was put back to an earlier state, so the mirror checks every file");
        }
    }

    /** Whatever has become of the cursor, a forced view may have lost files. */
    private void requireSameHistory(MirrorClaim claim) throws OperatorNeededException {
        if (claim.forcedEpoch() != node.forcedEpoch().getAsLong()) {
            throw wentBack("an operator has forced a view");
        }
    }

    private boolean isOutdated(Found seen) {
        Instant writtenAt = seen.entry().origin().map(Origin::writtenAt).orElse(Instant.EPOCH);
        return !seen.claim().mark().run().equals(mark().run())
                || Duration.between(writtenAt, link.clock().wall()).abs().compareTo(RENEW_AFTER) > 0;
    }

    private void requireClaim() throws IOException {
        readClaim();
        if (found.isEmpty()) {
            throw new TargetDownException("the target has lost its file " + SiteKeys.CLAIM);
        }
    }

    private void readClaim() throws IOException {
        claimHoldsUntilNanos = link.clock().after(CLAIM_HOLDS);
        Optional<Site.Entry> entry = site.stat(SiteKeys.CLAIM, Optional.empty());
        if (entry.isEmpty()) {
            found = Optional.empty();
        } else if (!entry.equals(found.map(Found::entry))) {
            MirrorClaim claim = MirrorClaim.read(site.open(entry.get()))
                    .orElseThrow(() ->
                            stop("the target's file " + SiteKeys.CLAIM + " is no claim that this release can read"));
            found = Optional.of(new Found(entry.get(), claim));
        }
    }

    /** @param known read after the claim, so it has each mark that a node of this cluster can have written there */
    private void requireOwn(MirrorRuns known) throws OperatorNeededException {
        if (!known.doubt().isEmpty()) {
            throw wentBack(known.doubt());
        }
        Optional<String> refusal =
                node.ownerOf(link.target()).flatMap(owner -> owner.refusal().get());
        if (refusal.isPresent()) {
            throw new OperatorNeededException(refusal.get());
        } else if (found.isEmpty()) {
            return;
        }
        MirrorClaim claim = found.get().claim();
        requireClaimOf(source, claim, link.target().name());
        if (!known.has(claim.mark())) {
            throw wentBack("the target was written by a later state of this bucket, or by a copy of this cluster");
        }
        requireSameHistory(claim);
    }

    static void requireClaimOf(BucketInfo source, MirrorClaim claim, String target) throws OperatorNeededException {
        if (!claim.bucket().equals(source.name())) {
            throw new OperatorNeededException("the target holds the mirror of " + claim.owner()
                    + ". Each bucket needs its own bucket at the target. Run 'kepler mirror remove " + source.name()
                    + " " + target + "', and use another target, or one without the field 'bucket'");
        } else if (!claim.isOf(source)) {
            throw new OperatorNeededException("the target holds the mirror of " + claim.owner()
                    + ", and this bucket was made at " + source.createdAt()
                    + ". If no client has used this bucket, 'kepler mirror restore " + target + " " + source.name()
                    + "' fetches the target's files. Otherwise add /KEY to fetch single ones. Then 'kepler mirror adopt "
                    + source.name() + " " + target + "' lets this mirror write there");
        }
    }

    static void requireNoFile(Site.Listed listed, BucketInfo source, String target) throws OperatorNeededException {
        if (SiteKeys.ofFile(listed.key()).isPresent()) {
            throw stop(
                    "the bucket at the target has no claim and is not empty: it has '" + Excerpt.of(listed.key()) + "'",
                    source,
                    target);
        }
    }

    private OperatorNeededException wentBack(String why) {
        return stop("the cluster may lack files that its backup has, because " + why);
    }

    private OperatorNeededException stop(String why) {
        return stop(why, source, link.target().name());
    }

    private static OperatorNeededException stop(String why, BucketInfo source, String target) {
        return new OperatorNeededException(why + ". 'kepler mirror adopt " + source.name() + " " + target
                + "' lists what only the target has, or else lets this mirror write there. "
                + ComparisonText.howToFetch(source.name(), target)
                + ". If no client has used the bucket since, leave out /KEY");
    }
}
