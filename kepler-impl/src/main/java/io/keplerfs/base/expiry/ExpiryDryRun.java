package io.keplerfs.base.expiry;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.Bucket;
import io.keplerfs.ExpiryPage;
import io.keplerfs.ExpiryRule;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.ListOptions;
import io.keplerfs.values.VersionId;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Finds one page of what a rule would delete. It only lists, so it also works with a gateway that knows no expiry rules. */
public final class ExpiryDryRun {
    private final Bucket bucket;
    private final ListOptions options;
    private final ExpiredVersions expired;
    private final List<ExpiryPage.Item> items = new ArrayList<>();

    private ExpiryDryRun(Bucket bucket, ListOptions options, ExpiredVersions expired) {
        this.bucket = bucket;
        this.options = options;
        this.expired = expired;
    }

    public static CompletableFuture<ExpiryPage> page(
            Bucket bucket, ExpiryRule rule, Instant time, Optional<String> after) {
        ListOptions all = ListOptions.prefix(rule.prefix());
        return page(bucket, rule, time, after.map(all::withAfter).orElse(all));
    }

    public static CompletableFuture<ExpiryPage> page(
            Bucket bucket, ExpiryRule rule, Instant time, ListOptions options) {
        Lifecycle rules = Lifecycle.of(List.of(rule));
        if (rule.kind() == ExpiryRule.Kind.UPLOADS) {
            return bucket.partUploads()
                    .listPageAsync(options)
                    .thenApply(page -> new ExpiryPage(
                            page.uploads().stream()
                                    .filter(upload -> rules.hasUploadExpired(upload, time))
                                    .map(upload ->
                                            new ExpiryPage.Item(upload.key(), upload.id(), 0, upload.begunAt(), false))
                                    .toList(),
                            page.next()));
        }
        // The caller has chosen the time, so that of the cluster does not hold it back.
        ExpiredVersions expired = new ExpiredVersions(rules, new LifecycleTime(time, 0));
        return new ExpiryDryRun(bucket, options, expired).read(options, Optional.empty(), Optional.empty());
    }

    /**
     * Reads until the listing has left a key, because only whole keys can be judged.
     *
     * @param open the key that the page before has ended in
     */
    private CompletableFuture<ExpiryPage> read(
            ListOptions from, Optional<VersionId> afterVersion, Optional<String> open) {
        return bucket.versions().listPageAsync(from, afterVersion).thenCompose(page -> {
            expired.in(new TimedVersions(page, Map.of())).forEach(found -> items.add(item(found.version())));
            if (page.next().isEmpty()) {
                return completedFuture(new ExpiryPage(items, Optional.empty()));
            }
            List<String> keys = Stream.concat(
                            open.stream(),
                            page.versions().stream()
                                    .map(version -> version.file().key()))
                    .distinct()
                    .toList();
            if (keys.size() < 2) {
                return read(
                        options.withAfter(page.next().get()),
                        page.nextVersion(),
                        keys.stream().findAny());
            }
            items.removeIf(item -> item.key().equals(keys.get(keys.size() - 1)));
            return completedFuture(new ExpiryPage(items, Optional.of(keys.get(keys.size() - 2))));
        });
    }

    private static ExpiryPage.Item item(FileVersion version) {
        FileInfo file = version.file();
        return new ExpiryPage.Item(
                file.key(), file.version().toString(), file.sizeBytes(), file.modifiedAt(), version.marker());
    }
}
