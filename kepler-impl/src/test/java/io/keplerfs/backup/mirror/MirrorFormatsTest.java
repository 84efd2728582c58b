package io.keplerfs.backup.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.backup.cluster.BackupPlan;
import io.keplerfs.backup.site.Fingerprint;
import io.keplerfs.backup.site.MirrorMark;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.base.encryption.CopyNotes;
import io.keplerfs.spi.Keyring;
import io.keplerfs.values.VersionId;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Backups outlive releases. So these samples of format 1 never change. */
class MirrorFormatsTest {
    private static final MirrorMark MARK = new MirrorMark("00c0ffee00c0ffee", 7);

    @Test
    void claim() {
        String sample = """
                {"format":1,"bucket":"photos","createdAt":1767225600000,"run":"00c0ffee00c0ffee","step":7,\
                "serial":3,"forcedEpoch":9,"complete":true,"firstCompleteAt":1767225660000,"failedKeys":false,\
                "settings":{"versioning":"on","holds":false,"notes":{"colour":"red"}}}""";
        MirrorClaim claim = new MirrorClaim(
                "photos",
                1767225600000L,
                TwoSites.VERSIONED.withNote("colour", "red"),
                MARK,
                3,
                9,
                new MirrorClaim.Coverage(true, 1767225660000L, false, 0));

        assertThat(MirrorClaim.parse(sample)).contains(claim);
        assertThat(claim.toJson()).isEqualTo(sample);
        assertThat(MirrorClaim.parse(sample.replace("\"format\":1", "\"format\":2")))
                .isEmpty();
    }

    /** With another tag, a cluster would take the backup of an earlier release for a foreign one. */
    @Test
    void ownerInAClaim() {
        String sample = """
                {"format":1,"bucket":"photos","createdAt":1,"run":"00c0ffee00c0ffee","step":7,"serial":3,"forcedEpoch":0,\
                "complete":false,"firstCompleteAt":0,"failedKeys":false,"owners":["9b22667f9d6bca43b39c592f94a8742e"],\
                "keepsCatalog":true,\
                "settings":{"versioning":"on","holds":false,"notes":{}}}""";
        BackupPlan plan = new BackupPlan(
                List.of("photos"),
                Optional.empty(),
                Optional.empty(),
                List.of(),
                "shop",
                () -> Keyring.of("made-up-for-this-test"));
        MirrorClaim claim = new MirrorClaim("photos", 1, TwoSites.VERSIONED, MARK, 3, 0, MirrorClaim.Coverage.NONE)
                .ownedBy(plan.ownerTags());

        assertThat(MirrorClaim.parse(sample)).contains(claim);
        assertThat(claim.toJson()).isEqualTo(sample);
        MirrorClaim ofLastRelease =
                MirrorClaim.parse(sample.replace("\"keepsCatalog\":true,", "")).orElseThrow();
        assertThat(ofLastRelease.ownerTags()).isEqualTo(plan.ownerTags());
        assertThat(ofLastRelease.keepsCatalog()).isFalse();
    }

    @Test
    void runs() {
        String sample = """
                {"format":1,"salt":-42,"doubt":"","serial":3,"runs":[{"run":"00c0ffee00c0ffee","step":7}]}""";
        MirrorRuns runs = new MirrorRuns(-42, "", 3, List.of(MARK));

        assertThat(MirrorRuns.parse(sample)).isEqualTo(runs);
        assertThat(runs.toJson()).isEqualTo(sample);
        assertThat(MirrorRuns.parse(sample.replace("\"format\":1", "\"format\":2")))
                .isEqualTo(runs);
        assertThat(MirrorRuns.parse(sample.replace("\"format\":1", "\"format\":3"))
                        .doubt())
                .isNotEmpty();
    }

    @Test
    void originAndFingerprint() {
        FileInfo file = new FileInfo(
                        "photos",
                        "a",
                        0,
                        VersionId.parse("0123456789abcdef0123456789abcdef"),
                        "text/plain",
                        Map.of("by", "ann"),
                        Instant.ofEpochMilli(1767225600000L),
                        Optional.empty(),
                        Notes.NONE,
                        false)
                .withNotes(Notes.NONE.withTag("tag").with("colour", "red"));
        String sha256 = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";
        String sample = "1 3eb1bd439947eb765c1ffaaab7390911 " + sha256 + " 1767225600000 00c0ffee00c0ffee 7";
        Origin origin = new Origin(Fingerprint.of(file), sha256, file.modifiedAt(), MARK);

        assertThat(Origin.parse(sample)).contains(origin);
        assertThat(origin.toText()).isEqualTo(sample);
        assertThat(Origin.parse("2" + sample.substring(1))).isEmpty();
    }

    @Test
    void inactiveAclOfLevelSix() {
        Notes copy = Notes.NONE.with(
                "kepler.origin", "1 " + "a".repeat(32) + " " + "b".repeat(64) + " 1767225600000 00c0ffee00c0ffee 7");
        Notes sample = copy.with("s3.inactiveAcl.3e8eecf0", "READ:*all");

        assertThat(CopyNotes.ofOriginal(sample)).isEqualTo(Notes.NONE.with("s3.acl", "READ:*all"));
        assertThat(CopyNotes.withInactiveAcl(copy.with("s3.acl", "READ:*all"))).isEqualTo(sample);
    }
}
