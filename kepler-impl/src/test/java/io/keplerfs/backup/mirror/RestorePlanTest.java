package io.keplerfs.backup.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.Hold;
import io.keplerfs.Notes;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.text.ExpiryNote;
import io.keplerfs.text.S3Notes;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** States what each of the four tools decides for each kind of destination. */
class RestorePlanTest {
    private static final String ALL = "versions lock encrypt policy expiry";
    private static final Notes PUBLIC = Notes.NONE.with(S3Notes.ACL, "READ:*all");

    /**
     * The backup has {@link #ALL}. The column "file" says what a plain, public file without a hold gets. The last column has the
     * differences of {@code mirror restore}, and the lost notes of {@code rebuild}.
     */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # tool         | case        | destination     | settings afterwards                        | file                     | reported
            MIRROR_RESTORE | ''          | ''              | versions lock encrypt policy expiry        | public retained encrypted | ''
            MIRROR_RESTORE | ''          | mirror          | versions lock encrypt policy expiry mirror | public retained encrypted | ''
            MIRROR_RESTORE | ''          | expiry          | versions lock encrypt policy expiry        | public retained encrypted | ''
            MIRROR_RESTORE | ''          | owner           | versions lock encrypt policy expiry owner  | public retained encrypted | owner
            MIRROR_RESTORE | interrupted | ''              | versions lock encrypt policy expiry        | public retained encrypted | ''
            MIRROR_RESTORE | past        | ''              | versions lock encrypt policy               | retained encrypted        | expiry
            MIRROR_RESTORE | drill       | ''              | versions holds encrypt expiry              | encrypted                 | object lock,policy
            MIRROR_RESTORE | drill interrupted | ''        | versions holds encrypt expiry              | encrypted                 | object lock,policy
            MIRROR_RESTORE | drill apply | ''              | versions lock encrypt expiry               | public retained encrypted | policy
            MIRROR_RESTORE | original    | ''              | ''                                         | ''                       | encryption,expiry,holds,object lock,policy,versioning
            MIRROR_RESTORE | files       | ''              | ''                                         | ''                       | encryption,expiry,holds,object lock,policy,versioning
            MIRROR_RESTORE | ''          | 2h              | 2h                                         | ''                       | encryption,expiry,holds,object lock,policy,versioning
            MIRROR_RESTORE | ''          | versions lock   | versions lock                              | retained                 | encryption,expiry,policy
            MIRROR_RESTORE | files apply | 2h owner mirror | versions lock encrypt policy expiry mirror | public retained encrypted | ''
            MIRROR_RESTORE | unknown     | encrypt         | encrypt                                    | encrypted                 | ''
            RESTORE        | drill past  | ''              | versions encrypt                           | encrypted                 | ''
            RESTORE        | drill past files | ''         | ''                                         | ''                       | ''
            RESTORE        | drill past  | versions lock   | versions lock                              | retained                 | ''
            RESTORE        | original past apply | versions | versions                                  | public                   | ''
            REBUILD        | ''          | ''              | note-of-lock encrypt policy expiry         | public encrypted         | ''
            REBUILD        | interrupted | ''              | note-of-lock encrypt policy expiry         | public encrypted         | ''
            REBUILD        | ''          | encrypt         | encrypt                                    | encrypted                 | kepler.expiry,s3.lock,s3.policy
            REBUILD        | ''          | versions lock   | versions lock                              | retained                 | kepler.expiry,s3.encryption,s3.policy
            REBUILD        | files apply | owner           | note-of-lock encrypt policy expiry owner   | public encrypted         | ''
            REBUILD        | unknown     | 2h              | 2h                                         | ''                       | ''
            IMPORT         | unknown     | ''              | ''                                         | ''                       | ''
            IMPORT         | unknown     | versions lock encrypt | versions lock encrypt                | retained encrypted        | ''
            """)
    void eachToolDecidesAsTheTableSays(
            RestorePlan.Tool tool, String of, String destination, String afterwards, String file, String reported) {
        RestorePlan.Backup backup = new RestorePlan.Backup(
                tool,
                "photos",
                of.contains("unknown") ? Optional.empty() : Optional.of(settings(ALL)),
                of.contains("past"),
                of.contains("drill") || of.contains("original"));
        String name = of.contains("drill") ? "spare" : "photos";
        RestorePlan plan =
                new RestorePlan(backup, name, settings(destination), of.contains("files"), of.contains("apply"));
        if (tool == RestorePlan.Tool.IMPORT) {
            plan = RestorePlan.ofImport(name, settings(destination));
        } else if (of.contains("interrupted")) {
            plan = new RestorePlan(backup, name, plan.present(), true, false);
        }

        BucketSettings after = plan.afterFiles(plan.present());

        assertThat(after.withoutNote(RestorePlan.RESTORED_FROM).withoutNote(RestorePlan.SPARE_OF))
                .isEqualTo(settings(afterwards));
        assertThat(plan.present().expiry()).isEqualTo(settings(destination).expiry());
        assertThat(fileOf(plan)).isEqualTo(file);
        assertThat(plan.tagOf("md5")).isEqualTo(afterwards.contains("encrypt") ? "" : "md5");
        assertThat(String.join(
                        ",",
                        switch (tool) {
                            case MIRROR_RESTORE -> plan.differences(after).keySet();
                            case REBUILD -> plan.lostNotes(after);
                            case RESTORE, IMPORT -> List.<String>of();
                        }))
                .isEqualTo(reported);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # backup                            | bucket                | stricter in the backup
            versions lock encrypt policy expiry | ''                    | encryption,holds,object lock,versioning
            versions lock encrypt               | versions lock encrypt | ''
            ''                                  | versions lock encrypt | ''
            deny                                | policy                | policy
            deny                                | deny                  | ''
            """)
    void anAdoptionMindsOnlyWhatProtectsFiles(String backup, String bucket, String stricter) {
        assertThat(String.join(",", RestorePlan.stricter(settings(backup), settings(bucket))))
                .isEqualTo(stricter);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # Sid   | Effect      | whether a bucket without the policy is laxer
            DenyNot | Allow       | false
            x       | \\u0044eny | true
            x       | Unreadable  | true
            """)
    void aPolicyProtectsByItsEffectAndNotByItsWords(String id, String effect, boolean protects) {
        BucketSettings backup = BucketSettings.DEFAULTS.withNote(S3Notes.POLICY, """
                {"Statement":[{"Sid":"%s","Effect":"%s","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::photos/*"}]}
                """.formatted(id, effect));

        assertThat(RestorePlan.stricter(backup, BucketSettings.DEFAULTS).contains("policy"))
                .isEqualTo(protects);
    }

    @ParameterizedTest
    @CsvSource({"false, false", "true, true", "&#116;rue, true"})
    void anAccessBlockProtectsByItsValuesAndNotByItsWords(String value, boolean protects) {
        BucketSettings backup = BucketSettings.DEFAULTS.withNote(
                S3Notes.BLOCK,
                "<PublicAccessBlockConfiguration><!-- true --><BlockPublicAcls>" + value
                        + "</BlockPublicAcls></PublicAccessBlockConfiguration>");

        assertThat(RestorePlan.stricter(backup, BucketSettings.DEFAULTS).contains("access block"))
                .isEqualTo(protects);
    }

    private static String fileOf(RestorePlan plan) {
        Notes notes = plan.withRetention(plan.grantsOf(PUBLIC, Optional.empty()), Instant.EPOCH);
        List<String> words = new ArrayList<>();
        if (notes.pairs().containsKey(S3Notes.ACL)) {
            words.add("public");
        }
        if (!notes.hold().equals(Hold.NONE)) {
            words.add("retained");
        }
        if (plan.present().encryptionKey().isPresent()) {
            words.add("encrypted");
        }
        return String.join(" ", words);
    }

    private static BucketSettings settings(String words) {
        String lock = "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>"
                + "<Mode>GOVERNANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>";
        BucketSettings settings = BucketSettings.DEFAULTS;
        for (String word : Splitter.on(' ').omitEmptyStrings().split(words)) {
            settings = switch (word) {
                case "versions" -> settings.withVersioning(Versioning.ON);
                case "lock" -> settings.withHolds().withNote(S3Notes.LOCK, lock);
                case "holds" -> settings.withHolds();
                case "note-of-lock" -> settings.withNote(S3Notes.LOCK, lock);
                case "encrypt" -> settings.withEncryption();
                case "policy" -> settings.withNote(S3Notes.POLICY, RestoredSettingsTest.POLICY);
                case "deny" -> settings.withNote(S3Notes.POLICY, RestoredSettingsTest.POLICY.replace("Allow", "Deny"));
                case "expiry" -> settings.withExpiry("tmp/", Duration.ofDays(1));
                case "2h" -> settings.withExpiry("", Duration.ofHours(2));
                case "owner" -> settings.withNote(S3Notes.OWNER, "application");
                case "mirror" ->
                    FollowRule.mirror("offsite", 1, MirrorOptions.defaults()).addTo(settings);
                default -> throw new IllegalArgumentException(word);
            };
        }
        return settings.withoutNote(ExpiryNote.ROUND);
    }
}
