package io.keplerfs.model;

import static io.keplerfs.model.Deployment.insist;

import io.keplerfs.BucketSettings;
import io.keplerfs.ExpiredHistory;
import io.keplerfs.ExpiryRule;
import io.keplerfs.IndeterminateException;
import io.keplerfs.LostHistory;
import io.keplerfs.UnavailableException;
import io.keplerfs.text.ExpiryNote;
import io.keplerfs.text.S3Notes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.UnaryOperator;

/** What the owner decides for a bucket: who may read it, how it encrypts, and what expires. */
record SettingSteps(Deployment deployment, String bucket) {
    private static final String UNUSED_PREFIX = "tmp/";

    enum Setting {
        PUBLIC_POLICY,
        IGNORE_PUBLIC_ACLS,
        ENCRYPTION,
        EXPIRY;

        boolean isIn(BucketSettings settings) {
            return switch (this) {
                case PUBLIC_POLICY -> settings.notes().containsKey(S3Notes.POLICY);
                case IGNORE_PUBLIC_ACLS -> settings.notes().containsKey(S3Notes.BLOCK);
                case ENCRYPTION -> settings.encryptionKey().isPresent();
                case EXPIRY -> !settings.expiry().isEmpty();
            };
        }
    }

    /** Leaves out the notes that the cluster writes by itself. */
    BucketSettings read() {
        return insist(() -> deployment.reader().bucketInfo(bucket))
                .settings()
                .withoutNote(S3Notes.LIFECYCLE_ROUND)
                .withoutNote(ExpiryNote.ROUND)
                .withoutNote(ExpiredHistory.NOTE)
                .withoutNote(LostHistory.NOTE)
                .withoutNote("kepler.restored-from")
                .withoutNote("kepler.spare-of");
    }

    String changeOne(Random random) {
        Setting setting = Model.anyOf(List.of(Setting.values()), random);
        return set(setting, !setting.isIn(read()), random);
    }

    /** Sets every second setting, and removes the others. So two calls in a row change each. */
    String alternate(int turn, Random random) {
        List<String> done = new ArrayList<>();
        boolean on = turn % 2 == 0;
        for (Setting setting : Setting.values()) {
            done.add(set(setting, on, random));
            on = !on;
        }
        return String.join(", ", done);
    }

    private String set(Setting setting, boolean on, Random random) {
        switch (setting) {
            case PUBLIC_POLICY -> overS3("policy", on, """
                    {"Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::%s/*"}]}""".formatted(bucket));
            case IGNORE_PUBLIC_ACLS -> overS3("publicAccessBlock", on, """
                    <PublicAccessBlockConfiguration><IgnorePublicAcls>true</IgnorePublicAcls></PublicAccessBlockConfiguration>""");
            case ENCRYPTION -> {
                String name = Model.anyOf(KeyFiles.NAMES, random);
                change(now -> on ? now.withEncryption(name) : now.withoutEncryption());
            }
            case EXPIRY ->
                change(now -> on
                        ? now.withExpiry(UNUSED_PREFIX, Duration.ofDays(30))
                        : now.withoutExpiry(UNUSED_PREFIX, ExpiryRule.Kind.FILES));
        }
        return (on ? "set " : "remove ") + setting + " of " + bucket;
    }

    /** The default key comes as SSE-S3. */
    void encryptWith(String name) {
        if (name.equals(KeyFiles.DEFAULT)) {
            overS3("encryption", true, """
                    <ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm>
                    </ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>""");
        } else {
            change(now -> now.withEncryption(name));
        }
    }

    void stopEncrypting() {
        change(BucketSettings::withoutEncryption);
    }

    private void overS3(String subresource, boolean on, String document) {
        String target = bucket + "?" + subresource;
        Deployment.answer(() -> on
                        ? deployment.s3(deployment.readers().get(0)).put(target).body(document)
                        : deployment.s3(deployment.readers().get(0)).delete(target))
                .hasStatus(on && !subresource.equals("policy") ? 200 : 204);
    }

    private void change(UnaryOperator<BucketSettings> change) {
        Deployment.patiently()
                .ignoreExceptionsMatching(
                        failure -> failure instanceof UnavailableException || failure instanceof IndeterminateException)
                .until(() -> deployment.reader().changeBucket(bucket, change), changed -> true);
    }
}
