package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.base.rules.ObjectOwnership;
import io.keplerfs.base.rules.PublicAccessBlock;
import io.keplerfs.junit.KeplerTestCluster;
import io.keplerfs.text.S3Notes;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class CreateBucketTest {
    private static final BucketSettings PLAIN = BucketSettings.DEFAULTS;
    private static final BucketSettings VERSIONED = PLAIN.withVersioning(Versioning.ON);

    @Test
    void anExistingBucketMustHaveEachProtectionThatIsAskedFor() throws Exception {
        String withoutAcls = ObjectOwnership.BUCKET_OWNER_ENFORCED.toXml().toString();
        try (KeplerTestCluster node = KeplerTestCluster.start(1, options -> options.httpPort(0));
                KeplerCluster remote = KeplerCluster.connect(
                        node.node(0).httpUri().orElseThrow().toString())) {
            node.cluster().createBucket("plain");
            node.cluster().createBucket("versioned", VERSIONED.withEncryption());

            for (KeplerCluster cluster : List.of(node.cluster(), remote)) {
                assertRefused(cluster, "plain", PLAIN.withEncryption(), "without encryption");
                assertRefused(cluster, "plain", VERSIONED, "without versioning");
                assertRefused(cluster, "plain", PLAIN.withNote(S3Notes.OWNERSHIP, withoutAcls), S3Notes.OWNERSHIP);
                assertRefused(cluster, "versioned", VERSIONED.withHolds(), "without holds");
                assertRefused(cluster, "versioned", PLAIN.withEncryption("payroll"), "key 'payroll'");
                assertThat(cluster.createBucket(
                                        "versioned", PLAIN.withEncryption().withNote("team", "sales"))
                                .settings())
                        .isEqualTo(VERSIONED.withEncryption());
            }
        }
    }

    @Test
    void aProtectionOfAnExistingBucketMustBeAsStrictAsTheOneThatIsAskedFor() throws Exception {
        BucketSettings present = retention("GOVERNANCE", 2)
                .withNote(S3Notes.BLOCK, block(true, false))
                .withNote(S3Notes.POLICY, "{\"Statement\":[" + deny("a") + "," + deny("b") + "]}");
        try (KeplerTestCluster node = KeplerTestCluster.start(1)) {
            KeplerCluster cluster = node.cluster();
            cluster.createBucket("kept", present);

            assertRefused(cluster, "kept", retention("GOVERNANCE", 7), S3Notes.LOCK);
            assertRefused(cluster, "kept", retention("COMPLIANCE", 2), S3Notes.LOCK);
            assertRefused(cluster, "kept", PLAIN.withNote(S3Notes.BLOCK, block(true, true)), S3Notes.BLOCK);
            assertRefused(
                    cluster,
                    "kept",
                    PLAIN.withNote(S3Notes.POLICY, "{\"Statement\":" + deny("c") + "}"),
                    S3Notes.POLICY);
            BucketSettings less =
                    retention("GOVERNANCE", 1).withNote(S3Notes.POLICY, "{\"Statement\":" + deny("b") + "}");
            for (BucketSettings wanted : List.of(present, less)) {
                assertThat(cluster.createBucket("kept", wanted).settings()).isEqualTo(present);
            }
        }
    }

    private static BucketSettings retention(String mode, int years) {
        String rule = "<Rule><DefaultRetention><Mode>%s</Mode><Years>%d</Years></DefaultRetention></Rule>"
                .formatted(mode, years);
        return VERSIONED
                .withHolds()
                .withNote(S3Notes.LOCK, "<ObjectLockConfiguration>" + rule + "</ObjectLockConfiguration>");
    }

    private static String block(boolean acls, boolean policy) {
        return new PublicAccessBlock(acls, acls, policy, policy).toXml().toString();
    }

    private static String deny(String key) {
        return """
            {"Effect":"Deny","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::kept/%s"}""".formatted(key);
    }

    private static void assertRefused(KeplerCluster cluster, String name, BucketSettings wanted, String lack) {
        assertThatThrownBy(() -> cluster.createBucket(name, wanted))
                .isInstanceOf(PreconditionFailedException.class)
                .hasMessageContaining(lack);
    }
}
