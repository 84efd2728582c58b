package io.keplerfs.backup.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PartUpload;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.backup.s3.S3Site;
import io.keplerfs.backup.site.Site;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Rotates the key of a mirrored bucket. The target is another node, which has no keys, through either of its ports. */
@Tag("long")
class RewrappedMirrorTest {
    private static final String SECRET = "the-secret-of-the-target-of-this-test";
    private static final String[] FILES = {"chunked", "in parts", "small +%\u00fc", "../escaped"};

    private volatile List<SecretKey> keys = List.of(key(1));

    private static SecretKey key(int seed) {
        return new SecretKeySpec(random(32, seed), "AES");
    }

    private static byte[] random(int size, int seed) {
        byte[] bytes = new byte[size];
        new Random(seed).nextBytes(bytes);
        return bytes;
    }

    private static byte[] contentOf(String file) {
        return random(file.equals("chunked") ? 300_000 : 100, file.hashCode());
    }

    @ParameterizedTest
    @CsvSource({"kepler,ON", "kepler,OFF", "s3,ON", "s3,OFF"})
    void noContentIsSentAgainAndTheNewKeyAloneRestoresAll(String kind, BucketSettings.Versioning versioning)
            throws IOException {
        try (KeplerNode node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                        .encryptionKeys(() -> Map.of("default", keys))
                        .build());
                KeplerNode offsite = KeplerNode.start(KeplerOptions.inMemory("b", InMemoryNetwork.create())
                        .httpPort(0)
                        .s3(s3 -> s3.withPort(0))
                        .initialKey("app", SECRET)
                        .build());
                TargetLink link = TwoSites.linkTo(
                        kind.equals("s3")
                                ? Target.s3(
                                        "offsite", offsite.s3Uri().orElseThrow().toString(), "app", SECRET)
                                : Target.kepler(
                                        "offsite",
                                        offsite.httpUri().orElseThrow().toString(),
                                        "app",
                                        SECRET));
                Site site = kind.equals("s3") ? new S3Site(link, "copy") : KeplerSite.connect(link, "copy")) {
            offsite.cluster().createBucket("copy", BucketSettings.DEFAULTS.withVersioning(versioning));
            TwoSites two = new TwoSites(node.cluster());
            node.cluster().changeBucket(two.source.name(), BucketSettings::withEncryption);
            write(two.source);
            MirrorDelivery mirror =
                    two.begin(two.source, MirrorOptions.defaults().withHistory(false), site, 1);
            assertThat(TwoSites.deliver(mirror, FILES)).isEqualTo(300_300);

            assertThat(rewrap(node, List.of(key(2), key(1)))).isEqualTo(FILES.length);
            assertThat(TwoSites.deliver(mirror, FILES)).isZero();
            mirror.afterChanges(true, false);

            assertThat(rewrap(node, List.of(key(2)))).isZero();
            two.copyOf("restored", site).restore(MirrorCopy.RestoreOptions.defaults(), two.findings::add);
            for (String file : FILES) {
                assertThat(node.cluster().bucket("restored").get(file)).as(file).isEqualTo(contentOf(file));
            }
        }
    }

    private static void write(Bucket bucket) throws IOException {
        for (String file : FILES) {
            byte[] content = contentOf(file);
            if (file.equals("in parts")) {
                PartUpload upload = bucket.beginParts(file, PutOptions.defaults());
                upload.complete(
                        List.of(
                                upload.put(1, Arrays.copyOf(content, 37)).choice(),
                                upload.put(2, Arrays.copyOfRange(content, 37, content.length))
                                        .choice()),
                        PutOptions.defaults());
            } else {
                bucket.put(file, content);
            }
        }
    }

    private long rewrap(KeplerNode node, List<SecretKey> next) throws IOException {
        keys = next;
        return ClusterAdmin.of(node.cluster()).dataKeys().rewrap(progress -> {}).rewrapped();
    }
}
