package io.keplerfs.gateway.s3;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.admin.User;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Three nodes in memory with S3 ports, which all tests of a JVM share. A test makes buckets of its own, and leaves them behind.
 *
 * <pre>{@code
 * String bucket = ANN.newBucket();
 * ANN.put(bucket + "/a b").body("text").send().isOk();
 * BOB.get(bucket + "?acl").send().isError(S3Error.ACCESS_DENIED);
 * }</pre>
 */
public final class S3Cluster {
    static final String DOMAIN = "s3.example.com";
    public static final String WEB_DOMAIN = "web.example.com";

    /** Names a key for SSE-KMS. */
    public static final String KEY_NAME = "payroll";

    private static final String SECRET = "correct horse battery staple";

    public static final List<KeplerNode> NODES = start();

    /** Ann and Bob may create buckets, and have no other right. Their addresses end in {@code @example.com}. */
    public static final S3Client ANN = newUser("ann", Rights.NONE.with(Right.BUCKETS, Rights.EVERY_BUCKET));

    public static final S3Client BOB = newUser("bob", Rights.NONE.with(Right.BUCKETS, Rights.EVERY_BUCKET));
    public static final S3Client ANONYMOUS = ANN.withKey("", "");

    private S3Cluster() {}

    /** The native API of the node that the clients call. */
    public static KeplerCluster cluster() {
        return NODES.get(0).cluster();
    }

    /** Makes a user with one key, whose id is {@code <user>-key}. The display name is the id in upper case. */
    public static S3Client newUser(String id, Rights rights) {
        User user = new User(id, id.toUpperCase(Locale.ROOT), Optional.of(id + "@example.com"));
        String secret = "the-secret-key-of-" + id;
        try {
            ClusterAdmin.of(cluster())
                    .accessKeys()
                    .importKey(
                            id + "-key",
                            secret,
                            AccessKeyOptions.named(id).withRights(rights).withUser(user));
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
        return new S3Client(NODES.get(0).s3Uri().orElseThrow(), id + "-key", secret);
    }

    private static List<KeplerNode> start() {
        InMemoryNetwork network = InMemoryNetwork.create();
        List<KeplerNode> nodes = new ArrayList<>();
        try {
            Path keys = Files.createTempFile("s3", ".keys");
            keys.toFile().deleteOnExit();
            Files.write(keys, List.of("default " + "A".repeat(42) + "E=", KEY_NAME + " " + "B".repeat(42) + "E="));
            for (int i = 0; i < 3; i++) {
                nodes.add(KeplerNode.start(KeplerOptions.inMemory("s3-" + i, network)
                        .seeds(i == 0 ? List.of() : List.of("127.0.0.1:4000"))
                        .clusterSecret(SECRET)
                        .s3(s3 -> s3.withPort(0)
                                .withDomains(List.of(DOMAIN))
                                .withWebDomains(List.of(WEB_DOMAIN))
                                .withSignatureV2(true)
                                .withKeyFile(keys))
                        .build()));
            }
            for (KeplerNode node : nodes) {
                assertThat(node.awaitRedundant(nodes.size(), Duration.ofMinutes(1)))
                        .isTrue();
            }
        } catch (IOException | InterruptedException failed) {
            throw new IllegalStateException(failed);
        }
        return List.copyOf(nodes);
    }
}
