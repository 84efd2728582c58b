package io.keplerfs.base.notes;

import com.google.common.base.Splitter;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.admin.EventFilter;
import io.keplerfs.base.s3.S3Names;
import io.keplerfs.values.S3Options;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/**
 * The {@linkplain FollowRule#options options} of a webhook. Its filters are numbered from 0, and empty values are left out:
 *
 * <pre>
 * {"0.events":"s3:ObjectCreated:* s3:ObjectRemoved:Delete","0.id":"photos","0.prefix":"in/","0.suffix":".jpg",
 *  "0.s3":"0 QueueConfiguration arn:aws:sqs:::hook","region":"us-east-1","test":"true"}
 * </pre>
 *
 * @param region the one that events name
 * @param sendsTest whether a new rule begins with the test event
 */
public record WebhookOptions(List<Entry> entries, String region, boolean sendsTest) {
    /** Lets the S3 endpoint replace all webhooks of a bucket at once. */
    public interface Replacement {
        /** Checks the targets, and completes with the change of the settings. */
        CompletableFuture<UnaryOperator<BucketSettings>> prepare(String bucket, Map<String, WebhookOptions> byTarget);

        /** Completes when the webhooks that the change has removed send nothing more. */
        default CompletableFuture<?> awaitRemoved(BucketInfo before, Set<String> kept) {
            return CompletableFuture.completedFuture(true);
        }
    }

    /** @param sentAs present if it was set over S3 */
    public record Entry(EventFilter filter, Optional<Element> sentAs) {
        /** AWS wants prefix and suffix encoded as the keys of its events are. Other servers take them as they are. */
        public boolean hasKey(String key) {
            return filter.hasKey(key) || (sentAs.isPresent() && filter.hasKey(S3Names.inEvent(key)));
        }

        /** A text that every key of {@link #hasKey} begins with. Before its first escape, an encoded key equals the key. */
        public String startOfKeys() {
            return sentAs.isPresent() ? filter.prefix().split("[%+]", 2)[0] : filter.prefix();
        }
    }

    /**
     * What a client of S3 expects to read back.
     *
     * @param place among the elements of its document
     */
    public record Element(int place, String name, String arn) {}

    /** @throws IllegalArgumentException for too few or too many filters, and if an event could pass two of them */
    public WebhookOptions {
        entries = List.copyOf(entries);
        if (entries.isEmpty() || entries.size() > EventFilter.MAX_FILTERS) {
            throw new IllegalArgumentException("a webhook needs 1 to " + EventFilter.MAX_FILTERS + " filters");
        }
        for (int later = 1; later < entries.size(); later++) {
            EventFilter filter = entries.get(later).filter();
            if (entries.subList(0, later).stream().anyMatch(earlier -> earlier.filter.overlaps(filter))) {
                throw new IllegalArgumentException("Configuration is ambiguously defined. Two filters of one target"
                        + " cannot have overlapping prefixes and overlapping suffixes for the same event");
            }
        }
    }

    public static WebhookOptions of(List<EventFilter> filters) {
        List<Entry> entries = filters.stream()
                .map(filter -> new Entry(filter, Optional.empty()))
                .toList();
        return new WebhookOptions(entries, S3Options.DEFAULT.region(), true);
    }

    public List<EventFilter> filters() {
        return entries.stream().map(Entry::filter).toList();
    }

    /** The id of a filter for clients and receivers. */
    public String idOf(int entry, String target) {
        String given = entries.get(entry).filter().id();
        return !given.isEmpty() ? given : entry == 0 ? target : target + "-" + (entry + 1);
    }

    /** No pairs stand for every event. Throws a RuntimeException if they are malformed. */
    public static WebhookOptions fromPairs(Map<String, String> pairs) {
        if (pairs.isEmpty()) {
            return of(List.of(EventFilter.ALL));
        }
        List<Entry> entries = new ArrayList<>();
        for (int at = 0; pairs.containsKey(at + ".events"); at++) {
            EventFilter filter = new EventFilter(
                    pairs.getOrDefault(at + ".id", ""),
                    Splitter.on(' ').splitToList(Objects.requireNonNull(pairs.get(at + ".events"))),
                    pairs.getOrDefault(at + ".prefix", ""),
                    pairs.getOrDefault(at + ".suffix", ""));
            Optional<Element> sentAs = Optional.ofNullable(pairs.get(at + ".s3"))
                    .map(Splitter.on(' ').limit(3)::splitToList)
                    .map(words -> new Element(Integer.parseInt(words.get(0)), words.get(1), words.get(2)));
            entries.add(new Entry(filter, sentAs));
        }
        return new WebhookOptions(entries, pairs.getOrDefault("region", ""), "true".equals(pairs.get("test")));
    }

    public Map<String, String> toPairs() {
        Map<String, String> pairs = new HashMap<>(Map.of("region", region, "test", "" + sendsTest));
        for (int at = 0; at < entries.size(); at++) {
            Entry entry = entries.get(at);
            pairs.put(at + ".events", String.join(" ", entry.filter.events()));
            pairs.put(at + ".id", entry.filter.id());
            pairs.put(at + ".prefix", entry.filter.prefix());
            pairs.put(at + ".suffix", entry.filter.suffix());
            pairs.put(
                    at + ".s3",
                    entry.sentAs
                            .map(element -> element.place + " " + element.name + " " + element.arn)
                            .orElse(""));
        }
        pairs.values().removeIf(String::isEmpty);
        return pairs;
    }
}
