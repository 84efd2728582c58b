package io.keplerfs.backup.mirror;

import com.google.common.cache.CacheBuilder;
import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.Change;
import io.keplerfs.ChangePage;
import io.keplerfs.CorruptFileException;
import io.keplerfs.FileInfo;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.backup.index.IndexLine;
import io.keplerfs.backup.recovery.SettingsRisk;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteIndexObjects;
import io.keplerfs.backup.site.SourceNode;
import io.keplerfs.backup.site.SourceNode.BackupOwner;
import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.follow.feed.ByteBudget;
import io.keplerfs.follow.feed.Delivery;
import io.keplerfs.follow.feed.DeliveryTurns;
import io.keplerfs.follow.targets.KeyRefusedException;
import io.keplerfs.follow.targets.TargetDownException;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a site equal to a bucket. The {@link ClaimGuard} decides whether it may write, {@link KeyCopy} writes, and {@link IndexUpkeep} records it.
 *
 * <p>The copy for a writer who waits is confirmed before the index has its line. A restore accepts it because its step is above those of
 * the key's line and of the index. Writers share the step of the present page, so the index then stays below that step.
 */
public final class MirrorDelivery implements Delivery {
    /** Also a quiet mirror notices a target that is down, was adopted by another bucket, or has stopped keeping versions. */
    private static final Duration CHECK_EVERY = Duration.ofMinutes(1);

    /** The feed is seldom further behind the writers. It asks the site about a key that is not remembered. */
    private static final int MOST_SENT_EARLY = 10_000;

    /** The feed writes the index about each second. */
    private static final Duration INDEXED_WITHIN = Duration.ofSeconds(20);

    private static final Duration LOOK_AT_INDEX_EVERY = Duration.ofMillis(20);

    private static final Logger log = LoggerFactory.getLogger(MirrorDelivery.class);

    private final KeplerCluster cluster;
    private final Bucket source;
    private final BucketInfo sourceInfo;
    private final Site site;
    private final TargetLink link;
    private final MirrorOptions options;
    private final ClaimGuard guard;
    private final IndexUpkeep.Means means;
    private final WrappingKeys keys;
    private final Optional<BackupOwner> owner;
    private @Nullable Memory memory;

    /** Null unless a pass for holds, tokens and older versions has yet to begin. */
    private @Nullable Position beforeExactPass;

    /** Null until a comparison needs them. */
    private volatile @Nullable Set<String> keptCopies;

    /** The settings of the last tick. */
    private volatile BucketSettings ticked;

    /** Settings that are older than each change that is still to be sent, as far as this delivery can tell. */
    private volatile BucketSettings settled;

    private BooleanSupplier isCaughtUp = () -> false;
    private long checkAtNanos;
    private volatile ByteBudget budget = new ByteBudget();
    private volatile boolean isClosed;

    /** A writer waits until the index has passed this step. */
    private final AtomicLong awaitedStep = new AtomicLong(Long.MIN_VALUE);

    /** The copies that were written for writers, until the feed names their keys. An entry changes only in the turn of its key. */
    private final Map<String, Sent> sentEarly = CacheBuilder.newBuilder()
            .maximumSize(MOST_SENT_EARLY)
            .<String, Sent>build()
            .asMap();

    /** @param version of the file whose bytes were read last, or none */
    private record Sent(VersionId version, Optional<IndexLine> line, long bytes) {
        /** The feed tells nothing of the older versions of a key. */
        boolean covers(Change change, BucketSettings settings) {
            return version.equals(change.version())
                    && !version.equals(VersionId.NONE)
                    && !change.edited()
                    && settings.versioning() == BucketSettings.Versioning.OFF;
        }
    }

    /**
     * What the next delivery takes over after a failure.
     *
     * @param unacknowledged the keys for which a writer has waited, and whose delivery has not succeeded since
     * @param isInBacklog whether it still sends the changes that the last holder of the lease has left
     */
    private record Memory(
            KnownNames names,
            IndexUpkeep index,
            AtomicBoolean hasCheckedKey,
            MirrorRuns.Outage outage,
            Pacing pacing,
            DeliveryTurns turns,
            AtomicBoolean hasWriters,
            UnansweredKeys unanswered,
            AtomicBoolean isInBacklog,
            Set<String> unacknowledged) {}

    /** The delivery closes the site. */
    public MirrorDelivery(
            KeplerCluster cluster,
            BucketInfo source,
            MirrorOptions options,
            Site site,
            TargetLink link,
            SourceNode node) {
        this.cluster = cluster;
        this.ticked = source.settings();
        this.settled = source.settings();
        this.source = cluster.bucket(source.name());
        this.sourceInfo = source;
        this.site = site;
        this.link = link;
        this.options = options;
        this.guard = new ClaimGuard(cluster, source, site, link, node);
        this.means = new IndexUpkeep.Means(new SiteIndexObjects(site), guard, !options.deletes());
        this.keys = node.keys();
        this.owner = node.ownerOf(link.target());
    }

    @Override
    public void begin(Position position) throws IOException {
        memory = position.kept(
                Memory.class,
                () -> new Memory(
                        new KnownNames(),
                        new IndexUpkeep(position, link),
                        new AtomicBoolean(),
                        new MirrorRuns.Outage(link.clock()),
                        new Pacing(link.clock()),
                        new DeliveryTurns(link.clock()),
                        new AtomicBoolean(),
                        new UnansweredKeys(link.clock()),
                        new AtomicBoolean(!position.isAtStart()),
                        Collections.newSetFromMap(CacheBuilder.newBuilder()
                                .maximumSize(MOST_SENT_EARLY)
                                .<String, Boolean>build()
                                .asMap())));
        budget = position.budget();
        requireHistory();
        isCaughtUp = position::isCaughtUp;
        if (!options.deletes() && settled.notes().containsKey(S3Notes.POLICY)) {
            settled = MirrorClaim.at(site).map(MirrorClaim::settings).orElse(settled);
        }
        guard.begin(position, memory.outage);
        if (owner.isPresent() && !position.isExact() && !position.isAtStart()) {
            beforeExactPass = position;
        } else {
            position.setExact(owner.isPresent());
        }
        if (!memory.hasCheckedKey.getAndSet(true)) {
            warnOfKey();
        }
        checkAtNanos = link.clock().after(CHECK_EVERY);
        turns().toKeepIndex(() -> index().begin(means));
    }

    /**
     * Whoever has sent the changes so far may have left out holds, tokens and older versions. Claim and index stay valid during the pass,
     * so it begins only when the changes behind the former cursor are sent.
     */
    private void beginExactPassIfDue() throws IOException {
        Position position = beforeExactPass;
        if (position != null && position.isCaughtUp()) {
            String ofIndex = position.note();
            position.forget();
            position.note(ofIndex);
            position.setExact(true);
            beforeExactPass = null;
        }
    }

    /** The backup works with such a key too, so neither the result nor a failure holds up the mirror. */
    private void warnOfKey() throws InterruptedIOException {
        try {
            MirrorTrial.keyWarning(site, source.name(), link.target().name())
                    .ifPresent(warning -> log.warn("{}", warning));
        } catch (InterruptedIOException stopping) {
            throw stopping;
        } catch (IOException unknown) {
            log.debug("target {} does not tell whether its key can remove versions", link.target(), unknown);
        }
    }

    private KnownNames names() {
        return Objects.requireNonNull(memory).names;
    }

    private Pacing pacing() {
        return Objects.requireNonNull(memory).pacing;
    }

    private IndexUpkeep index() {
        return Objects.requireNonNull(memory).index;
    }

    private DeliveryTurns turns() {
        return Objects.requireNonNull(memory).turns;
    }

    private boolean hasWriters() {
        return Objects.requireNonNull(memory).hasWriters.get();
    }

    private UnansweredKeys unanswered() {
        return Objects.requireNonNull(memory).unanswered;
    }

    private AtomicBoolean isInBacklog() {
        return Objects.requireNonNull(memory).isInBacklog;
    }

    private Set<String> unacknowledged() {
        return Objects.requireNonNull(memory).unacknowledged;
    }

    private void requireHistory() throws IOException {
        MirrorTrial.requireHistory(site, link.target(), options);
    }

    @Override
    public void tick(BucketInfo now) throws IOException {
        ticked = now.settings();
        if (guard.hasOtherSettings(now) || link.clock().isDue(checkAtNanos)) {
            requireHistory();
            guard.check(now);
            checkAtNanos = link.clock().after(CHECK_EVERY);
        }
    }

    @Override
    public boolean admitWriters(List<String> ofFailed) throws IOException {
        unacknowledged().addAll(ofFailed);
        if (!guard.coverage().isComplete() || beforeExactPass != null) {
            return false;
        }

        Objects.requireNonNull(memory).hasWriters.set(true);
        beforeChanges(List.of());
        index().lowerLastKnownStep(guard.mark().step() - 1);
        return true;
    }

    /** The copy of a change behind this page may get the present step. */
    @Override
    public Selection select(ChangePage page, String memo) {
        if (hasWriters()) {
            guard.lastStep().ifPresent(step -> index().setLastKnownStep(step - 1));
        }
        Set<String> due = new TreeSet<>(unanswered().takeDue());
        page.changes().forEach(change -> due.remove(change.key()));
        if (!options.deletes()) {
            // The copy of a deleted file stays anyway, and a second delivery could lose its mark as private.
            due.removeIf(this::mayBeDeleted);
        }
        return new Selection(
                Stream.concat(page.changes().stream(), due.stream().map(MirrorDelivery::presentStateOf))
                        .toList(),
                memo);
    }

    /** A key that cannot be read gets its look later. */
    private boolean mayBeDeleted(String key) {
        try {
            return !source.exists(key);
        } catch (KeplerException unknown) {
            unanswered().add(key, guard.mark().step());
            return true;
        }
    }

    private static Change presentStateOf(String key) {
        return new Change(key, VersionId.NONE, false, "", Optional.empty(), false);
    }

    @Override
    public Duration delayOf(Change change) {
        if (change.deleted() || hasWriters() || !pacing().mayDelay(change.key())) {
            return Duration.ZERO;
        }
        try {
            return source.find(change.key()).map(pacing()::delayOf).orElse(Duration.ZERO);
        } catch (KeplerException unreadable) {
            // The delivery fails in the same way, and decides what follows.
            return Duration.ZERO;
        }
    }

    /** A lone file would cost three requests with the claim and the index. */
    @Override
    public void beforeChanges(List<Change> changes) throws IOException {
        if (changes.size() == 1 && !hasWriters()) {
            guard.advanceUnchecked();
        } else {
            guard.advance();
        }
        turns().toKeepIndex(() -> index().beforeChanges(means));
        // A writer may be storing one of these keys again, so each delete is then announced in the turn of its key.
        if (!hasWriters()) {
            announceDeletes(
                    changes.stream().filter(Change::deleted).map(Change::key).toList());
        }
        names().learn(site);
    }

    @Override
    public void positionMoved() {
        index().noteUnwrittenLines();
    }

    @Override
    public void afterChanges(boolean hasPassedAllFiles, boolean hasFailedKeys) throws IOException {
        if (isCaughtUp.getAsBoolean()) {
            settled = ticked;
            isInBacklog().set(false);
        }
        turns().toKeepIndex(() -> index().afterChanges(means, hasPassedAllFiles));
        if (hasWriters()) {
            names().learn(site);
            if (guard.lastStep().filter(step -> step <= awaitedStep.get()).isPresent()) {
                // The index stays below the present step, and no further page may come to end it.
                guard.advance();
            }
        }
        guard.tell(hasPassedAllFiles, hasFailedKeys, index().isWhole());
        beginExactPassIfDue();
    }

    @Override
    public String problem() {
        return index().problem();
    }

    @Override
    public long deliver(Change change) throws IOException {
        return turns().ofKey(change.key(), () -> {
            Sent early = sentEarly.remove(change.key());
            if (early == null || !early.covers(change, ticked)) {
                return send(change).bytes + (early == null ? 0 : early.bytes);
            }

            // The index may have begun anew since then.
            early.line.ifPresent(this::record);
            return early.bytes;
        });
    }

    @Override
    public boolean mayLackAcknowledged(String key) {
        return !unacknowledged().contains(key);
    }

    @Override
    public void deliverNow(String key) throws IOException {
        // The feed may have the turn of this key, and meet the refusal first.
        unacknowledged().add(key);
        turns().ofKey(key, () -> {
            Sent earlier = sentEarly.remove(key);
            Sent sent = send(presentStateOf(key));
            sentEarly.put(key, new Sent(sent.version, sent.line, sent.bytes + (earlier == null ? 0 : earlier.bytes)));
            return sent.bytes;
        });
        Optional<Long> lateStep = unanswered().stepOf(key);
        if (lateStep.isPresent()) {
            awaitIndex(key, lateStep.get());
        }
    }

    /** Without the index, a restore would take the result of a late request for a change that is newer than the acknowledged one. */
    private void awaitIndex(String key, long lateStep) throws IOException {
        long untilNanos = link.clock().after(INDEXED_WITHIN);
        awaitedStep.accumulateAndGet(lateStep, Math::max);
        while (!index().requestProof(key, lateStep)) {
            if (isClosed || link.clock().isDue(untilNanos)) {
                throw new TargetDownException("the index of the backup does not have the change yet");
            }
            link.clock().pauseCall(LOOK_AT_INDEX_EVERY);
        }
    }

    /** Follows one run of a {@link KeyCopy}. */
    private final class Transfer implements KeyCopy.Announcer, AutoCloseable {
        private final ByteBudget.Share share = budget.newShare(link.clock());
        private VersionId version = VersionId.NONE;

        @Override
        public void announceDeletes(List<String> keys) throws IOException {
            version = VersionId.NONE;
            MirrorDelivery.this.announceDeletes(keys);
        }

        /** The next delivery takes further steps, so this one would give the copy an outdated mark. */
        @Override
        public void sending(FileInfo file) throws IOException {
            if (isClosed) {
                throw new IOException("the mirror begins again");
            }
            guard.sendSettings();
            version = file.version();
            share.makeRoomFor(file.sizeBytes());
        }

        @Override
        public void moved() {
            share.moved();
        }

        @Override
        public void close() {
            share.close();
        }
    }

    private Sent send(Change change) throws IOException {
        String key = change.key();
        boolean deletes = options.deletes() && !keepsCopy(change);
        if (isInBacklog().get()) {
            unanswered().addInherited(key, guard.mark().step() - 1);
        }
        long unansweredBefore = site.unansweredWrites();
        try (Transfer transfer = new Transfer()) {
            KeyCopy.Result result = new KeyCopy(
                            source,
                            sourceInfo,
                            site,
                            names(),
                            pacing(),
                            guard,
                            link,
                            keys,
                            deletes,
                            transfer,
                            owner.isPresent(),
                            ticked.holds())
                    .run(key);
            if (site.unansweredWrites() > unansweredBefore) {
                unanswered().add(key, guard.mark().step());
            }
            Optional<IndexLine> line = lineOf(key, result);
            line.ifPresent(this::record);
            unacknowledged().remove(key);
            return new Sent(transfer.version, line, result.sentBytes());
        } catch (InvalidRequestException | CorruptFileException onlyThisFile) {
            noteRefusal(key);
            throw new KeyRefusedException(String.valueOf(onlyThisFile.getMessage()), onlyThisFile);
        } catch (KeyRefusedException | RuntimeException refused) {
            noteRefusal(key);
            throw refused;
        } catch (IOException brokenOff) {
            unanswered().add(key, guard.mark().step());
            throw brokenOff;
        }
    }

    /** If the writer gets a failure, the index keeps the line of the acknowledged state, and a restore brings that one back. */
    private void noteRefusal(String key) {
        pacing().forget(key);
        if (mayLackAcknowledged(key)) {
            record(IndexLine.refused(key, stepOfLine(guard.mark().step())));
        }
    }

    private Optional<IndexLine> lineOf(String key, KeyCopy.Result result) throws KeplerException {
        if (result.origin().isEmpty()) {
            return Optional.of(result.hasList() ? IndexLine.onlyList(key) : IndexLine.deleted(key))
                    .filter(line -> options.deletes());
        }

        Origin copy = result.origin().get();
        return Optional.of(new IndexLine(
                key, copy.identity(), stepOfLine(copy.mark().step()), result.isKept() && !wasPublic(key)));
    }

    /** The next copy of this key may get the present step too. */
    private long stepOfLine(long step) {
        return hasWriters() ? Math.min(step, guard.mark().step() - 1) : step;
    }

    /** The copy of a file that a restore has left out stays after a comparison or a refused write. A delete by the application ends it. */
    private boolean keepsCopy(Change change) throws KeplerException {
        if (owner.isEmpty() || !change.version().equals(VersionId.NONE)) {
            return false;
        }
        Set<String> known = keptCopies;
        if (known == null) {
            known = owner.get().kept().of(cluster, source.name());
            keptCopies = known;
        }
        return known.contains(change.key())
                && !InnerBucket.require(source).stateOf(change.key()).wasWritten();
    }

    /** Whether the policy made a file public both before and after its delete. */
    private boolean wasPublic(String key) throws KeplerException {
        String name = source.name();
        return SettingsRisk.isPublic(name, settled, key)
                && SettingsRisk.isPublic(name, cluster.bucketInfo(name).settings(), key);
    }

    private void announceDeletes(List<String> keys) throws IOException {
        if (options.deletes()) {
            turns().toAnnounce(() -> index().announceDeletes(means, keys, hasWriters()));
        }
    }

    private void record(IndexLine line) {
        index().add(line);
    }

    @Override
    public Optional<String> compare(String position, Consumer<String> differing) throws IOException {
        return new ListingComparison(source, site, options.deletes(), index().needsAllKeys()).step(position, differing);
    }

    /** Unless the cursor is only too old, the cluster has lost a part of its past. The backup may be all that is left of it. */
    @Override
    public void cursorExpired(boolean isOnlyOld, String why) throws IOException {
        if (!isOnlyOld) {
            throw guard.doubt(why);
        } else if (beforeExactPass != null) {
            // The follower begins a pass over all files by itself.
            beforeExactPass.setExact(true);
            beforeExactPass = null;
        }
    }

    @Override
    public void close() {
        isClosed = true;
        site.close();
    }
}
