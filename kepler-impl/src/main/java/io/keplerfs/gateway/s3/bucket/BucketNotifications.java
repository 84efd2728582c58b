package io.keplerfs.gateway.s3.bucket;

import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.common.base.Ascii;
import io.keplerfs.BucketInfo;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.admin.EventFilter;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.base.notes.WebhookOptions;
import io.keplerfs.base.notes.WebhookOptions.Element;
import io.keplerfs.base.notes.WebhookOptions.Entry;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.call.SettingsUpdate;
import io.keplerfs.gateway.s3.protocol.Failures;
import io.keplerfs.gateway.s3.protocol.Replies;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.text.Xml;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Shows and replaces the webhooks of a bucket as its NotificationConfiguration. Queues, topics and functions are all webhooks. */
public final class BucketNotifications {
    private static final String ROOT = "NotificationConfiguration";
    private static final String QUEUE = "QueueConfiguration";

    /** The child that has the ARN. */
    private static final Map<String, String> DESTINATIONS =
            Map.of(QUEUE, "Queue", "TopicConfiguration", "Topic", "CloudFunctionConfiguration", "CloudFunction");

    private static final String NAME = "[A-Za-z0-9][A-Za-z0-9._-]{0,62}";

    /** The name is the last part, as at AWS. MinIO has it in place of the account, before {@code :webhook}. */
    private static final Pattern ARN = Pattern.compile("arn:[a-z-]{1,32}:[a-z0-9]{1,32}:[\\w-]{0,64}:(?:(?![0-9]{12}:)("
            + NAME + "):webhook|[\\w-]{0,64}:(?:function:)?(" + NAME + "))");

    private static final Pattern EVENTS_NOT_BUILT = Pattern.compile("s3:(ReducedRedundancyLostObject|IntelligentTiering"
            + "|LifecycleTransition|(LifecycleExpiration|Replication|Object(Restore|Tagging|Acl|Annotation)):.*)");

    private BucketNotifications() {}

    private record Shown(Element element, String id, EventFilter filter) {}

    public static void get(Call call) {
        List<Shown> all = new ArrayList<>();
        for (FollowRule rule : FollowRule.allIn(call.bucketInfo().settings())) {
            if (rule.kind() == FollowerStatus.Kind.WEBHOOK) {
                WebhookOptions options = rule.webhookOptions();
                Element queue = new Element(Integer.MAX_VALUE, QUEUE, "arn:aws:sqs:::" + rule.target());
                for (int at = 0; at < options.entries().size(); at++) {
                    Entry entry = options.entries().get(at);
                    all.add(new Shown(entry.sentAs().orElse(queue), options.idOf(at, rule.target()), entry.filter()));
                }
            }
        }
        all.sort(Comparator.comparingInt(shown -> shown.element.place()));
        call.answer(Xml.of(ROOT, all.stream().map(BucketNotifications::toXml).toList()));
    }

    private static Xml toXml(Shown shown) {
        EventFilter filter = shown.filter;
        Xml key = Xml.of(
                "S3Key",
                filter.prefix().isEmpty() ? null : filterRule("prefix", filter.prefix()),
                filter.suffix().isEmpty() ? null : filterRule("suffix", filter.suffix()));
        return Xml.of(shown.element.name())
                .with("Id", shown.id)
                .with(DESTINATIONS.getOrDefault(shown.element.name(), "Queue"), shown.element.arn())
                .withAll(filter.events().stream()
                        .map(event -> Xml.leaf("Event", event))
                        .toList())
                .with(key.children().isEmpty() ? null : Xml.of("Filter", key));
    }

    private static Xml filterRule(String name, String value) {
        return Xml.of("FilterRule").with("Name", name).with("Value", value);
    }

    public static void put(Call call) {
        boolean sendsTest = call.request()
                .header("x-amz-skip-destination-validation")
                .filter("true"::equalsIgnoreCase)
                .isEmpty();
        BucketInfo before = call.bucketInfo();
        String region = Buckets.regionOf(before, call);
        call.body().xml(ROOT, sent -> {
            Map<String, WebhookOptions> webhooks = new TreeMap<>();
            entriesByTarget(sent)
                    .forEach((target, entries) -> webhooks.put(target, new WebhookOptions(entries, region, sendsTest)));
            call.then(
                    call.context()
                            .webhooks
                            .prepare(call.request().bucket(), webhooks)
                            .exceptionallyCompose(Failures.on(
                                    InvalidRequestException.class,
                                    unfit -> failedFuture(new S3Exception(
                                            S3Error.INVALID_ARGUMENT,
                                            "Unable to validate the following destination configurations: "
                                                    + unfit.getMessage(),
                                            unfit)))),
                    change -> call.then(
                            SettingsUpdate.store(call, change)
                                    .thenCompose(
                                            stored -> call.context().webhooks.awaitRemoved(before, webhooks.keySet())),
                            stopped -> call.answer(Replies.ok())));
        });
    }

    private static Map<String, List<Entry>> entriesByTarget(Xml document) {
        if (document.children().size() > EventFilter.MAX_FILTERS) {
            throw S3Error.INVALID_ARGUMENT.because("a bucket may have " + EventFilter.MAX_FILTERS + " configurations");
        }
        Map<String, List<Entry>> entries = new HashMap<>();
        Set<String> ids = new HashSet<>();
        for (int place = 0; place < document.children().size(); place++) {
            Xml sent = document.children().get(place);
            String destination = Objects.requireNonNull(DESTINATIONS.get(sent.name()));
            String arn = sent.required(destination).text().strip();
            EventFilter filter = filterOf(sent);
            if (!filter.id().isEmpty() && !ids.add(filter.id())) {
                throw S3Exception.invalidArgument("Id", filter.id(), "two configurations have the same Id");
            }
            entries.computeIfAbsent(targetOf(destination, arn), unseen -> new ArrayList<>())
                    .add(new Entry(filter, Optional.of(new Element(place, sent.name(), arn))));
        }
        return entries;
    }

    private static String targetOf(String destination, String arn) {
        Matcher parts = ARN.matcher(arn);
        if (!parts.matches()) {
            throw S3Exception.invalidArgument(
                    destination, arn, "The ARN could not be parsed. Name a target, as in arn:aws:sqs:::TARGET");
        }
        return parts.group(1) != null ? parts.group(1) : parts.group(2);
    }

    private static EventFilter filterOf(Xml sent) {
        Map<String, String> rules = keyRules(sent);
        List<String> events = sent.children("Event").stream()
                .map(event -> event.text().strip())
                .toList();
        if (events.isEmpty()) {
            throw S3Error.MALFORMED_XML.because(sent.name() + " needs the element Event");
        }
        for (String event : events) {
            if (EVENTS_NOT_BUILT.matcher(event).matches()) {
                throw S3Error.NOT_IMPLEMENTED.because("KeplerFS does not send the event " + event);
            }
        }
        return new EventFilter(
                sent.text("Id").orElse(""), events, rules.getOrDefault("prefix", ""), rules.getOrDefault("suffix", ""));
    }

    private static Map<String, String> keyRules(Xml sent) {
        Map<String, String> rules = new HashMap<>();
        List<Xml> given = sent.child("Filter")
                .flatMap(filter -> filter.child("S3Key"))
                .map(Xml::children)
                .orElse(List.of());
        for (Xml rule : given) {
            String spelt = rule.required("Name").text();
            String name = Ascii.toLowerCase(spelt.strip());
            if (!name.equals("prefix") && !name.equals("suffix")) {
                throw S3Exception.invalidArgument(
                        "FilterRule.Name", spelt, "filter rule name must be either prefix or suffix");
            } else if (rules.put(name, rule.required("Value").text()) != null) {
                throw S3Exception.invalidArgument(
                        "FilterRule.Name", spelt, "Cannot specify more than one " + name + " rule in a filter.");
            }
        }
        return rules;
    }
}
