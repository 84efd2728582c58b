package io.keplerfs.files.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.keplerfs.BucketSettings;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.base.notes.ReservedNotes;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.text.S3Notes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Lists what a merge could bring to another cluster besides files: access keys, and the settings of buckets that act on files. A cluster
 * brings nothing if the other one has all its digests. That holds for a new cluster whose nodes have the settings of the other one.
 */
@NullMarked
public final class SettingDigests {
    /** A row may be large. */
    private static final int PAGE_ROWS = 16;

    private final Set<Long> digests = new HashSet<>();

    private SettingDigests() {}

    /** Those of the registers that this node stores. */
    public static Set<Long> in(Store.Snapshot tables) {
        SettingDigests found = new SettingDigests();
        forEachRow(tables, BucketRecord.KEYS, found::addKey);
        forEachRow(tables, BucketRecord.BUCKETS, found::addBucket);
        forEachRow(tables, ReservedNotes.SYSTEM_BUCKET, found::addMark);
        return found.digests;
    }

    private static void forEachRow(Store.Snapshot tables, String bucket, Consumer<RegisterRow> action) {
        RegisterKey cursor = new RegisterKey(bucket, 0, "");
        List<RegisterRow> page;
        do {
            page = tables.registersAfter(cursor, PAGE_ROWS).stream()
                    .takeWhile(row -> BucketNames.bucketOf(row.key().bucket()).equals(bucket))
                    .toList();
            for (RegisterRow row : page) {
                action.accept(row);
                cursor = row.key();
            }
        } while (!page.isEmpty());
    }

    /** A key that was only created replaces nothing in a merge, so it is enough that the other cluster has or had its id. */
    private void addKey(RegisterRow row) {
        RegisterValue value = RegisterValue.decode(row.value());
        if (!value.isNone()) {
            add("key", row.key().key());
            if (!value.isFirst()) {
                add("change of a key", value.id());
            }
        }
    }

    private void addMark(RegisterRow row) {
        String key = row.key().key();
        if (key.startsWith(ReservedNotes.KEY_MARKS) && RegisterValue.isLive(row.value())) {
            add("key", key.substring(ReservedNotes.KEY_MARKS.length()));
        }
    }

    private void addBucket(RegisterRow row) {
        BucketRecord.of(RegisterValue.decode(row.value()))
                .ifPresent(record -> settingsOf(record)
                        .forEach(setting -> add("bucket " + row.key().key(), setting)));
    }

    /** Expiry rules and the notes of users are left out, because a merge applies them to no bucket of the other cluster. */
    private static List<String> settingsOf(BucketRecord record) {
        BucketSettings settings = record.settings();
        List<String> all = new ArrayList<>();
        if (record.keepsVersions()) {
            all.add("versioning " + settings.versioning());
        }
        if (settings.holds()) {
            all.add("holds");
        }
        if (!record.quota().isNone()) {
            all.add("quota " + record.quota());
        }
        FollowRule.allIn(settings).forEach(rule -> all.add("target " + rule.target()));
        settings.notes().forEach((name, value) -> {
            if (S3Notes.isOfS3(name) && !name.equals(S3Notes.LIFECYCLE_ROUND)) {
                all.add("note " + name + " " + value);
            }
        });
        return all;
    }

    private void add(String subject, Object value) {
        digests.add(Hashing.sha256().hashString(subject + "\n" + value, UTF_8).asLong());
    }
}
