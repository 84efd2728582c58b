package io.keplerfs.backup.mirror;

import static io.keplerfs.backup.mirror.TwoSites.awaitLaterThan;
import static io.keplerfs.backup.mirror.TwoSites.keys;
import static io.keplerfs.backup.mirror.TwoSites.newName;
import static io.keplerfs.backup.mirror.TwoSites.put;
import static io.keplerfs.backup.mirror.TwoSites.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.GetOptions;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.MirrorCopy.Outcome;
import io.keplerfs.admin.MirrorCopy.RestoreOptions;
import io.keplerfs.text.S3Notes;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Restores one file or folder, and makes dry runs. */
class SelectedRestoreTest {
    private static final RestoreOptions ALL = RestoreOptions.defaults();
    private static final List<String> KEYS = List.of("a", "a/1", "a/b/2", "ab", "c");
    private static KeplerNode node;

    private final TwoSites two = new TwoSites(node.cluster());
    private final String live = two.source.name();
    private final String spare = newName();
    private final ManualMirror mirror;
    private final Instant before;

    SelectedRestoreTest() throws IOException {
        two.cluster.changeBucket(live, now -> now.withEncryption().withExpiry("tmp/", Duration.ofDays(1)));
        for (String key : KEYS) {
            put(two.source, key, key);
        }
        mirror = ManualMirror.start(two.cluster, live, two.site, two.link(), two.wrappingKeys);
        mirror.send(KEYS);
        before = Instant.now();
        awaitLaterThan(before);
    }

    @BeforeAll
    static void start() throws IOException {
        node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .encryptionKeys(() -> Map.of("default", List.of(new SecretKeySpec(new byte[32], "AES"))))
                .build());
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private void deleteAll() throws IOException {
        for (String key : KEYS) {
            two.source.delete(key);
        }
        mirror.send(KEYS);
    }

    @Test
    void aDeletedFolderComesBackAloneAndIsMirroredAgain() throws IOException {
        deleteAll();
        RestoreOptions folder = ALL.withPrefix("a/").withTime(before);
        assertThat(two.restore(live, folder).counts()).isEqualTo(Map.of(Outcome.RESTORED, 2L));
        assertThat(keys(two.source)).containsExactly("a/1", "a/b/2");
        assertThat(two.restore(live, folder).counts()).isEqualTo(Map.of(Outcome.EQUAL, 2L));
        mirror.send(KEYS);
        assertThat(two.restore(spare, ALL).counts()).isEqualTo(Map.of(Outcome.RESTORED, 2L));
    }

    @Test
    void anOverwrittenFileComesBackOnlyWithOverwrite() throws IOException {
        deleteAll();
        put(two.source, "a", "mistake");
        mirror.send(KEYS);
        RestoreOptions file = ALL.withKey("a").withTime(before);
        assertThat(two.restore(live, file).counts()).isEqualTo(Map.of(Outcome.KEPT, 1L));
        assertThat(two.restore(live, file.withOverwrite(true).withDryRun(true)).counts())
                .isEqualTo(Map.of(Outcome.RESTORED, 1L));
        assertThat(two.findings.get(0).detail()).contains("would replace");
        assertThat(text(two.source, "a")).isEqualTo("mistake");
        two.restore(live, file.withOverwrite(true));
        mirror.send(KEYS);
        assertThat(two.restore(spare, ALL).counts()).isEqualTo(Map.of(Outcome.RESTORED, 1L));
        assertThat(text(two.cluster.bucket(spare), "a")).isEqualTo("a");
    }

    @Test
    void aSelectionOfNothingSaysWhyAndCreatesNoBucket() throws IOException {
        deleteAll();
        Map.of(
                        ALL.withKey("a/b").withTime(before),
                        "no file 'a/b'",
                        ALL.withPrefix("a/*"),
                        "without wildcards",
                        ALL.withPrefix(".kepler/"),
                        "no file that begins",
                        ALL.withPrefix("a/"),
                        "The last delete reached",
                        ALL.withKey("c").withTime(Instant.now()),
                        "The last delete reached",
                        ALL.withKey("c").withTime(Instant.EPOCH),
                        "The oldest copy")
                .forEach((options, message) -> assertThatThrownBy(() -> two.restore(spare, options))
                        .isInstanceOf(NotFoundException.class)
                        .hasMessageContaining(message));
        assertThatThrownBy(() -> two.cluster.bucketInfo(spare)).isInstanceOf(NotFoundException.class);
        assertThatThrownBy(() -> ALL.withPrefix("")).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void onlyTheLostCopiesOfTheSelectionAreReported() throws IOException {
        two.copies.delete("a/1");
        two.copies.delete("c");
        assertThat(two.restore(spare, ALL.withPrefix("a/")).counts())
                .isEqualTo(Map.of(Outcome.RESTORED, 1L, Outcome.MISSING, 1L));
        assertThat(two.restore(spare, ALL.withKey("c")).counts()).isEqualTo(Map.of(Outcome.MISSING, 1L));
    }

    @Test
    void aDryRunPredictsTheReportAndCreatesNoBucket() throws IOException {
        MirrorCopy.Report predicted = two.restore(spare, ALL.withDryRun(true));
        assertThatThrownBy(() -> two.cluster.bucketInfo(spare)).isInstanceOf(NotFoundException.class);
        assertThat(two.restore(spare, ALL)).isEqualTo(predicted);
    }

    @Test
    void aDryRunAppliesNoSettingAndNoAcl() throws IOException {
        FileInfo file = two.source.head("c", GetOptions.defaults().withStoredBytes());
        Notes granted = two.source
                .versions()
                .replaceNotes(file, file.notes().with(S3Notes.ACL, "READ:bob"), false)
                .notes();
        BucketSettings settings =
                two.cluster.changeBucket(live, now -> now.withNote("own", "x")).settings();
        MirrorCopy.Report predicted = two.restore(live, ALL.withDryRun(true).withApplySettings(true));
        assertThat(two.cluster.bucketInfo(live).settings()).isEqualTo(settings);
        assertThat(two.source.head("c", GetOptions.defaults().withStoredBytes()).notes())
                .isEqualTo(granted);
        assertThat(two.restore(live, ALL.withApplySettings(true))).isEqualTo(predicted);
    }

    @Test
    void anUrgentFileDoesNotCostTheFullRestoreItsSettings() throws IOException {
        two.restore(spare, ALL.withKey("c").withTime(before));
        assertThat(two.cluster.bucketInfo(spare).settings().encryptionKey()).isPresent();
        assertThat(two.restore(spare, ALL).differingSettings()).isEmpty();
    }
}
