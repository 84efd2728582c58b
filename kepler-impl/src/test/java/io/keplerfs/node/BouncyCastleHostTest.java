package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import javax.crypto.spec.SecretKeySpec;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs an application whose first provider is Bouncy Castle. It has a JVM of its own, because TLS keeps what it has once looked up. */
@Tag("long")
class BouncyCastleHostTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @Test
    void twoNodesGossipConnectAndShareEncryptedFiles(@TempDir Path home) throws Exception {
        Path log = home.resolve("log");
        Process host = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Host.class.getName(),
                        home.toString())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            boolean hasEnded = host.waitFor(2 * PATIENCE.toSeconds(), TimeUnit.SECONDS);
            assertThat(hasEnded && host.exitValue() == 0)
                    .as(Files.readString(log))
                    .isTrue();
        } finally {
            host.destroyForcibly();
        }
    }

    static final class Host {
        private Host() {}

        public static void main(String[] arguments) throws Exception {
            Security.insertProviderAt(new BouncyCastleProvider(), 1);
            Path home = Path.of(arguments[0]);
            try (KeplerNode a = KeplerNode.start(options("a", home).build());
                    KeplerNode b = KeplerNode.start(options("b", home)
                            .seeds(List.of(
                                    a.address().host() + ":" + a.address().gossipPort()))
                            .build())) {
                assertThat(a.awaitReady(PATIENCE) && b.awaitReady(PATIENCE)).isTrue();
                a.cluster().createBucket("safe", BucketSettings.DEFAULTS.withEncryption());
                for (int size : new int[] {5, 20_001, 300_007}) {
                    writeAndRead(a.cluster().bucket("safe"), b.cluster().bucket("safe"), size);
                }
            }
        }

        private static KeplerOptions.Builder options(String label, Path home) {
            return KeplerOptions.local(label, home.resolve(label))
                    .gossipPort(0)
                    .transferPort(0)
                    .httpPort(KeplerOptions.NO_HTTP)
                    .fsync(false)
                    .clusterSecret("the secret of the cluster of this test")
                    .encryptionKeys(() -> Map.of("default", List.of(new SecretKeySpec(new byte[32], "AES"))));
        }

        private static void writeAndRead(Bucket writer, Bucket reader, int size) throws Exception {
            byte[] content = new byte[size];
            new Random(size).nextBytes(content);
            assertThat(writer.put("file", content).isEncrypted()).isTrue();

            assertThat(reader.get("file")).isEqualTo(content);
            assertThat(reader.snapshot("file", GetOptions.defaults()).stream(3, size - 4))
                    .hasBinaryContent(Arrays.copyOfRange(content, 3, size - 1));
        }
    }
}
