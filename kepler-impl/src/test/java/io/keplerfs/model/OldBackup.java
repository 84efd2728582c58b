package io.keplerfs.model;

import static io.keplerfs.model.Deployment.ARCHIVE;
import static io.keplerfs.model.Deployment.BUCKET;
import static io.keplerfs.model.Deployment.insist;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.LostHistory;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.json.NotesJson;
import io.keplerfs.model.SettingSteps.Setting;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import javax.crypto.SecretKey;

/** The backup of the second mirror, which is paused while files, settings and keys change. */
final class OldBackup {
    /** Where a restore writes. */
    enum Into {
        SAME_BUCKET,
        SAME_BUCKET_WITH_OVERWRITE,
        NEW_BUCKET,
        OTHER_EXISTING_BUCKET
    }

    /** A restore into a bucket that has got or lost this setting since the backup. */
    record Since(Setting setting, boolean wasRemoved) {}

    /** A restore has met a copy that it could not decrypt. */
    static final String WITHOUT_KEY = "a restore without the key";

    private record File(Content content, boolean isPublic, boolean isEncrypted) {}

    private final Deployment deployment;
    private final Model model;
    private final Map<String, File> files;
    private final BucketSettings settings;

    /** What the nodes had when the backup was made. */
    final Map<String, List<SecretKey>> keys;

    /** Pauses the mirror, which must have every file. */
    OldBackup(Deployment deployment, Model model) {
        this.deployment = deployment;
        this.model = model;
        this.files = look(BUCKET, model.files);
        this.settings = new SettingSteps(deployment, BUCKET).read();
        this.keys = deployment.keyFiles.of(0);
        // The lag tells only of files.
        Deployment.patiently()
                .until(() -> settings.notes().entrySet().stream()
                                .filter(note -> note.getKey().startsWith("s3."))
                                .allMatch(settingsAtSite().notes().entrySet()::contains)
                        && settings.notes()
                                .keySet()
                                .containsAll(settingsAtSite().notes().keySet()));
        insist(() -> deployment.mirrors().pause(BUCKET, ARCHIVE));
    }

    private BucketSettings settingsAtSite() throws IOException {
        String claim = new String(deployment.site.cluster().bucket(ARCHIVE).get(".kepler/claim"), UTF_8);
        return NotesJson.settings(
                        JsonParser.parseString(claim).getAsJsonObject().getAsJsonObject("settings"))
                .withoutNote(LostHistory.NOTE);
    }

    String restore(Into into, Random random) throws IOException {
        String bucket = switch (into) {
            case SAME_BUCKET, SAME_BUCKET_WITH_OVERWRITE -> BUCKET;
            case NEW_BUCKET, OTHER_EXISTING_BUCKET -> "old-" + Long.toHexString(random.nextLong());
        };
        SettingSteps owner = new SettingSteps(deployment, bucket);
        if (into == Into.OTHER_EXISTING_BUCKET) {
            insist(() -> deployment.reader().createBucket(bucket));
            owner.changeOne(random);
        }
        BucketSettings present = into == Into.NEW_BUCKET ? BucketSettings.DEFAULTS : owner.read();
        Map<String, File> before = bucket.equals(BUCKET) ? look(BUCKET, model.files) : Map.of();
        noteReach(into, present);

        Restore restore = Restore.run(
                deployment,
                deployment.archive,
                bucket,
                MirrorCopy.RestoreOptions.defaults().withOverwrite(into == Into.SAME_BUCKET_WITH_OVERWRITE),
                random);

        Map<String, File> after = look(bucket, restore.files());
        List<String> withheld = restore.problems().stream()
                .filter(problem -> problem.detail().contains("would make it public"))
                .map(MirrorCopy.Finding::key)
                .toList();
        assertThat(withheld)
                .as("the files that a policy would publish")
                .allMatch(key -> Setting.PUBLIC_POLICY.isIn(present)
                        && !Objects.requireNonNull(files.get(key)).isPublic());
        checkReport(into, restore, withheld);
        if (restore.report().count(MirrorCopy.Outcome.FAILED) > withheld.size()) {
            model.reached.add(WITHOUT_KEY);
        }
        assertThat(after.keySet()).as("the files after a restore").containsAll(before.keySet());
        after.forEach((key, file) -> {
            if (!file.equals(before.get(key))) {
                checkRestored(key, file, before, present, into);
            }
        });
        if (bucket.equals(BUCKET)) {
            model.files.putAll(restore.files());
        }
        return "restore the old backup into " + into + ": " + restore.report().counts();
    }

    private void noteReach(Into into, BucketSettings present) {
        for (Setting setting : Setting.values()) {
            if (into != Into.NEW_BUCKET && setting.isIn(settings) != setting.isIn(present)) {
                model.reached.add(new Since(setting, setting.isIn(settings)));
            }
        }
    }

    /** What the report calls in order is there. With all keys and no newer file in the way, that is every file that is not withheld. */
    private void checkReport(Into into, Restore restore, List<String> withheld) {
        for (String key : restore.inOrder()) {
            assertThat(restore.files().get(key))
                    .as("%s, which a restore calls in order", key)
                    .isEqualTo(Objects.requireNonNull(files.get(key), key).content());
        }
        boolean hasKeys = keys.values().stream().allMatch(deployment.keyFiles.all(0)::containsAll);
        if (restore.report().isClean() || (hasKeys && !model.keysMayDiffer && into != Into.SAME_BUCKET)) {
            assertThat(restore.inOrder())
                    .as("the files in order, beside %s", restore.problems())
                    .containsExactlyInAnyOrderElementsOf(files.keySet().stream()
                            .filter(key -> !withheld.contains(key))
                            .toList());
        }
    }

    /** A policy that the bucket has now counts for a restored file, unless that was private. */
    private void checkRestored(String key, File file, Map<String, File> before, BucketSettings present, Into into) {
        File original = files.get(key);
        File replaced = before.get(key);
        String what = key + " was " + original + " in the backup and " + replaced + " in the bucket, and is " + file;
        assertThat(original).as(what).isNotNull();
        assertThat(file.content()).as(what).isEqualTo(original.content());
        assertThat(replaced == null || into == Into.SAME_BUCKET_WITH_OVERWRITE)
                .as("a newer file is kept: %s", what)
                .isTrue();
        boolean wasPublic = original.isPublic() && (replaced == null || replaced.isPublic());
        assertThat(!file.isPublic() || wasPublic || (original.isPublic() && Setting.PUBLIC_POLICY.isIn(present)))
                .as("it is no more public: %s", what)
                .isTrue();
        boolean wasProtected = replaced != null && replaced.isEncrypted() && Setting.ENCRYPTION.isIn(present);
        assertThat(file.isEncrypted() || !(original.isEncrypted() || wasProtected))
                .as("it is still encrypted: %s", what)
                .isTrue();
    }

    private Map<String, File> look(String bucket, Map<String, Content> contents) {
        Map<String, File> found = new TreeMap<>();
        for (FileInfo file :
                insist(() -> deployment.reader().bucket(bucket).stream("").toList())) {
            int status = Deployment.answer(() -> deployment
                            .s3(deployment.readers().get(0))
                            .withKey("", "")
                            .object("HEAD", bucket, file.key()))
                    .status();
            assertThat(status).as("an anonymous request for %s", file.key()).isIn(200, 403);
            Content content = Objects.requireNonNull(contents.get(file.key()), file.key());
            found.put(file.key(), new File(content, status == 200, file.isEncrypted()));
        }
        return found;
    }
}
