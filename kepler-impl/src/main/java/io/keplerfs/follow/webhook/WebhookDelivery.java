package io.keplerfs.follow.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.BucketInfo;
import io.keplerfs.Change;
import io.keplerfs.ChangePage;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.Versions;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.base.notes.WebhookOptions;
import io.keplerfs.follow.feed.BucketFollower;
import io.keplerfs.follow.feed.Delivery;
import io.keplerfs.follow.targets.KeyRefusedException;
import io.keplerfs.follow.targets.OperatorNeededException;
import io.keplerfs.follow.targets.TargetDownException;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.follow.webhook.EventJson.Event;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.work.FeedQuery;
import java.io.IOException;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Posts one event for each new version and delete in a bucket. The event tells the state that the key has when it is sent. The feed
 * also tells of new notes, and only this side knows whether their version has had its event: {@link ToldVersions}, {@link LastEvents}.
 */
public final class WebhookDelivery implements Delivery {
    /** These say that the receiver dislikes one event, and may take the others. */
    private static final Set<Integer> REFUSALS = Set.of(400, 409, 413, 422);

    /** The bits of a sequence number below the milliseconds. */
    private static final int COUNTER_BITS = 16;

    private static final Logger log = LoggerFactory.getLogger(WebhookDelivery.class);

    private final String bucket;
    private final Versions versions;
    private final WebhookOptions options;
    private final TargetLink link;
    private final Receiver receiver;
    private final EventJson json;
    private final AtomicLong lastSequence = new AtomicLong();
    private final LastEvents lastEvents;

    /** Files from before this time of the cluster get no event. */
    private final Instant start;

    public WebhookDelivery(KeplerCluster cluster, BucketInfo source, FollowRule rule, TargetLink link) {
        this.bucket = source.name();
        this.versions = cluster.bucket(bucket).versions();
        this.options = rule.webhookOptions();
        this.link = link;
        this.receiver = new Receiver(link, Receiver.TIMEOUT);
        this.json = new EventJson(source, options.region());
        this.lastEvents = new LastEvents(link.random());
        this.start = Instant.ofEpochMilli(rule.from()
                .flatMap(cursor -> BucketFollower.completeMillis(bucket, cursor))
                .orElse(0L));
    }

    /** Many receivers fail on the test event, because it has no records. That must not keep the real events from them. */
    @Override
    public void greet() throws IOException {
        if (!options.sendsTest()) {
            return;
        }
        String requestId = HexFormat.of().toHexDigits(link.random().nextLong());
        try {
            int status = receiver.post(json.test(link.clock().wall(), requestId));
            if (status == 500) {
                throw new KeyRefusedException(answered(status));
            }
            confirm(status);
        } catch (KeyRefusedException | Receiver.HungUpException refused) {
            log.warn("the test event of {} has failed, and its other events follow: {}", bucket, refused.getMessage());
        }
    }

    @Override
    public List<String> prefixes() {
        return FeedQuery.covering(options.entries().stream()
                .map(WebhookOptions.Entry::startOfKeys)
                .toList());
    }

    /** A refused change stays among the failed keys when an edit of its version is left out here. */
    @Override
    public Selection select(ChangePage page, String memo) {
        ToldVersions told = ToldVersions.parse(memo, start);
        List<Change> changes = page.changes().stream()
                .filter(change -> options.entries().stream().anyMatch(entry -> entry.hasKey(change.key())))
                .filter(change -> !told.has(change))
                .toList();
        return new Selection(changes, told.after(page, changes).toText());
    }

    @Override
    public long deliver(Change change) throws IOException {
        if (lastEvents.has(change)) {
            return 0;
        }
        lastEvents.forget(change.key());
        Optional<Event> event = eventOf(change);
        if (event.isEmpty()) {
            return 0;
        }
        long bytes = send(event.get());
        lastEvents.add(change, event.get().write());
        return bytes;
    }

    /** Returns the size of the request, or 0 if no filter takes the event. */
    private long send(Event event) throws IOException {
        for (int at = 0; at < options.entries().size(); at++) {
            WebhookOptions.Entry entry = options.entries().get(at);
            if (entry.hasKey(event.key()) && entry.filter().hasEvent("s3:" + event.name())) {
                String body = json.of(event, options.idOf(at, link.target().name()));
                confirm(receiver.post(body));
                return body.getBytes(UTF_8).length;
            }
        }
        return 0;
    }

    /**
     * Empty if the file was deleted since, because the feed brings that delete with its own id. The sequence is the cluster's time
     * before the read. The id of the version would not do: an older one is back when the newest is removed.
     */
    private Optional<Event> eventOf(Change change) throws KeplerException {
        long now = link.clock().clusterMillis() << COUNTER_BITS;
        long sequence = lastSequence.updateAndGet(last -> Math.max(last + 1, now));
        Optional<FileVersion> newest = versions.find(change.key(), Optional.empty());
        if (newest.isPresent()) {
            return newest.map(FileVersion::file)
                    .filter(file -> !isImplicitMarker(file))
                    .map(file -> new Event(change.key(), file.version(), newest, file.modifiedAt(), sequence));
        }
        return change.deleted()
                ? Optional.of(new Event(
                        change.key(), change.version(), newest, link.clock().wall(), sequence))
                : Optional.empty();
    }

    /** Such a marker tells of nothing new, because its directory has existed before. */
    private static boolean isImplicitMarker(FileInfo file) {
        return file.key().endsWith("/")
                && file.sizeBytes() == 0
                && file.metadata().isEmpty()
                && file.notes().pairs().entrySet().containsAll(ReservedKeys.IMPLICIT_MARKER_NOTES.entrySet());
    }

    private void confirm(int status) throws IOException {
        if (REFUSALS.contains(status)) {
            throw new KeyRefusedException(answered(status));
        } else if (status / 100 != 2) {
            throw new TargetDownException(
                    answered(status) + (status / 100 == 3 ? ". Redirects are not followed, so correct its url" : ""));
        }
    }

    private String answered(int status) {
        return "target " + link.target() + " has answered " + status;
    }

    /** An event for every file could flood the receiver, and no event would hide a gap. So the operator chooses. */
    @Override
    public void cursorExpired(boolean isOnlyOld, String why) throws OperatorNeededException {
        throw new OperatorNeededException("events may be lost. Run 'kepler webhook resume " + bucket + " "
                + link.target().name()
                + "' with '--from now', or with '--from all' for an event of each file. The cause: "
                + why);
    }
}
