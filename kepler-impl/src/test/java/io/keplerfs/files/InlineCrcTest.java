package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Bytes;
import io.keplerfs.CorruptFileException;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.base.wire.HeldContent;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.sim.whole.OldFormats;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.ChunkId;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Checks who looks at the CRC of a small file, and who at its hash. */
class InlineCrcTest {
    private static final byte[] CONTENT = {1, 2, 3, 4, 5};

    @Test
    void aSmallFileHasACrcAndAHash() {
        VirtualCluster cluster = new VirtualCluster(1);
        cluster.put(1, "a", CONTENT);

        Manifest.Inline stored = (Manifest.Inline) new VersionedBucket(cluster)
                .history("a")
                .newest()
                .orElseThrow()
                .manifest()
                .content();

        assertThat(stored.crc()).isPresent();
        assertThat(stored.hash()).isPresent();
    }

    @Test
    void aGetDoesNotHashUnlessItIsAskedToButACopyAndTheAuditDo() {
        VirtualCluster cluster = withWrongHash();
        VirtualCluster.Node node = cluster.node(1);

        assertThat(cluster.get(1, "a")).isEqualTo(CONTENT);
        assertThat(failureOfGet(cluster, GetOptions.defaults().withVerifySha256()))
                .isInstanceOf(CorruptFileException.class)
                .hasMessageContaining("SHA-256");
        assertThat(cluster.failureOf(node.bucket().copyAsync("a", "b", PutOptions.defaults())))
                .isInstanceOf(CorruptFileException.class);

        cluster.put(1, "sound", CONTENT);
        node.process.execute(() -> {
            node.audit.start();
            node.audit.startNow();
        });
        cluster.pass(Duration.ofSeconds(5));
        assertThat(node.audit.progress().found()).isOne();
    }

    @Test
    void aFileWithoutACrcIsHashedByEachGet() {
        VirtualCluster cluster = withWrongHash();
        RegisterKey key = cluster.await(cluster.node(1).cluster.registerOf(VirtualCluster.BUCKET, "a"));
        cluster.await(cluster.node(1).store().write(tables -> {
            Manifest stored =
                    Manifest.of(RegisterValue.decode(tables.register(key).value()));
            Manifest belowLevelThree = stored.withContent(((Manifest.Inline) stored.content()).withoutCrc());
            return OldFormats.rewrite(tables, key, payload -> belowLevelThree.toBytes());
        }));

        assertThat(failureOfGet(cluster, GetOptions.defaults())).isInstanceOf(CorruptFileException.class);
    }

    @Test
    void theGatewayGetsACheckedViewOfTheContentAndNoCopy() {
        VirtualCluster cluster = withWrongHash();
        FileSnapshot file = cluster.await(cluster.node(1).bucket().snapshotAsync("a", GetOptions.defaults()));
        ByteBuffer whole = cluster.await(HeldContent.view(file, 0, CONTENT.length));
        ByteBuffer range = cluster.await(HeldContent.view(file, 1, 2));

        assertThat(range).isEqualTo(ByteBuffer.wrap(CONTENT, 1, 2));
        assertThat(range.array()).isSameAs(whole.array());
        assertThat(range.arrayOffset()).isEqualTo(whole.arrayOffset() + 1);

        GetOptions hashing = GetOptions.defaults().withVerifySha256();
        FileSnapshot hashed = cluster.await(cluster.node(1).bucket().snapshotAsync("a", hashing));
        assertThat(cluster.failureOf(HeldContent.view(hashed, 1, 2))).isInstanceOf(CorruptFileException.class);
    }

    private static Throwable failureOfGet(VirtualCluster cluster, GetOptions options) {
        FileSnapshot file = cluster.await(cluster.node(1).bucket().snapshotAsync("a", options));
        return cluster.failureOf(file.readAsync(0, 1));
    }

    private static VirtualCluster withWrongHash() {
        VirtualCluster cluster = new VirtualCluster(1);
        cluster.put(1, "a", CONTENT);
        RegisterKey key = cluster.await(cluster.node(1).cluster.registerOf(VirtualCluster.BUCKET, "a"));
        cluster.await(cluster.node(1).store().write(tables -> {
            RegisterRow row = tables.register(key);
            byte[] value = row.value().clone();
            value[Bytes.indexOf(value, ChunkId.of(ByteBuffer.wrap(CONTENT)).bytes())] ^= 1;
            tables.putRegister(
                    new RegisterRow(key, row.promised(), row.accepted(), value, row.memory(), row.listedBytes()));
            return true;
        }));
        return cluster;
    }
}
