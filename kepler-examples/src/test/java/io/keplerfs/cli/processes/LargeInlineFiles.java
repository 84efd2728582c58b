package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Bytes;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Durability;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;

/** Puts files of the largest inline size through one node, changes them through another, and checks the results. */
final class LargeInlineFiles {
    private static final PutOptions ALL = PutOptions.defaults().withDurability(Durability.ALL);

    private final byte[] content = new byte[256 << 10];

    /** By bucket and key, with a slash between them. */
    private final Map<String, byte[]> expected = new TreeMap<>();

    private VersionId replaced = VersionId.NONE;

    private LargeInlineFiles() {
        // Four letters compress.
        Random random = new Random(1);
        for (int i = 0; i < content.length; i++) {
            content[i] = (byte) ('a' + random.nextInt(4));
        }
    }

    static LargeInlineFiles putThrough(Daemon node) throws IOException {
        LargeInlineFiles files = new LargeInlineFiles();
        try (KeplerCluster cluster = node.connect()) {
            Bucket plain = cluster.createBucket("plain");
            for (String key : List.of("kept", "moved", "noted", "log")) {
                plain.put(key, files.content, ALL);
                files.expected.put("plain/" + key, files.content);
            }
            files.replaced = cluster.createBucket("later")
                    .put("file", files.content, ALL)
                    .version();
        }
        return files;
    }

    void changeThrough(Daemon node) throws IOException {
        try (KeplerCluster cluster = node.connect()) {
            Bucket plain = cluster.bucket("plain");
            Piece kept = Piece.of("plain", "kept");
            plain.move("moved", "arrived");
            expected.put("plain/arrived", expected.remove("plain/moved"));
            plain.annotate("noted", Optional.empty(), notes -> notes.with("seen", "yes"));
            plain.append("log", new byte[3]);
            expected.put("plain/log", Bytes.concat(content, new byte[3]));
            plain.join("joined", List.of(kept, kept.withRange(5, 100_000)), ALL);
            expected.put("plain/joined", Bytes.concat(content, Arrays.copyOfRange(content, 5, 100_005)));

            // So many copies onto one key have no room in its register.
            cluster.changeBucket("later", settings -> settings.withVersioning(BucketSettings.Versioning.ON));
            for (int i = 0; i < 6; i++) {
                cluster.bucket("later").join("file", List.of(kept), ALL);
            }
            expected.put("later/file", content);

            cluster.createBucket("secret", BucketSettings.DEFAULTS.withEncryption());
            cluster.bucket("secret").join("copy", List.of(kept), ALL);
            expected.put("secret/copy", content);
        }
        verifyThrough(node);
    }

    void verifyThrough(Daemon node) throws IOException {
        try (KeplerCluster cluster = node.connect()) {
            for (Map.Entry<String, byte[]> file : expected.entrySet()) {
                String[] name = file.getKey().split("/", 2);
                assertBytes(cluster.bucket(name[0]).open(name[1]), file.getValue());
            }
            assertBytes(
                    cluster.bucket("plain").snapshot("kept", GetOptions.local()).stream(200_000, 100),
                    Arrays.copyOfRange(content, 200_000, 200_100));
            assertBytes(
                    cluster.bucket("later").versions().snapshot("file", replaced, GetOptions.defaults()).stream(),
                    content);
            assertThat(cluster.bucket("plain")
                            .head("noted", GetOptions.defaults())
                            .notes()
                            .pairs())
                    .containsEntry("seen", "yes");
        }
    }

    private static void assertBytes(InputStream in, byte[] bytes) throws IOException {
        try (in) {
            assertThat(Arrays.mismatch(in.readAllBytes(), bytes)).isEqualTo(-1);
        }
    }
}
