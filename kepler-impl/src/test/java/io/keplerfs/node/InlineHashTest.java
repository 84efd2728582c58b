package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.primitives.Bytes;
import io.keplerfs.Bucket;
import io.keplerfs.CorruptFileException;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.files.lookup.SalvagedVersionReader;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class InlineHashTest {
    private static final byte[] CONTENT = "pay 100 to alice".getBytes(StandardCharsets.UTF_8);

    @Test
    void noReaderGetsASmallFileThatChangedOnItsWayToTheStore() throws Exception {
        InMemoryNetwork network = InMemoryNetwork.create();
        Store store = network.newStore();
        try (KeplerNode node = KeplerNode.start(KeplerOptions.inMemory("a", network)
                        .store(() -> store)
                        .httpPort(0)
                        .build());
                KeplerCluster remote =
                        KeplerCluster.connect(node.httpUri().orElseThrow().toString())) {
            Bucket embedded = node.cluster().createBucket("files");
            embedded.put("order", CONTENT);

            RegisterRow row = store.write(InlineHashTest::changeOneBit).join();

            for (Bucket bucket : List.of(embedded, remote.bucket("files"))) {
                assertThatThrownBy(() -> bucket.get("order"))
                        .isInstanceOf(CorruptFileException.class)
                        .hasMessageContaining("files/order");
                assertThatThrownBy(() -> bucket.getAsync("order").join())
                        .hasCauseInstanceOf(CorruptFileException.class);
                assertThat(bucket.list("")).hasSize(1);
            }
            assertThatThrownBy(() -> SalvagedVersionReader.of(row.key(), row.value())
                            .versions(chunk -> Optional.empty(), lost -> {})
                            .iterator()
                            .next()
                            .open()
                            .read())
                    .isInstanceOf(CorruptFileException.class);
            embedded.put("order", CONTENT);
            assertThat(embedded.get("order")).isEqualTo(CONTENT);
        }
    }

    private static RegisterRow changeOneBit(Store.Transaction tables) {
        RegisterRow row = tables.registersAfter(null, 1000).stream()
                .filter(one -> one.key().key().equals("order"))
                .findAny()
                .orElseThrow();
        byte[] value = row.value().clone();
        value[Bytes.indexOf(value, CONTENT)] ^= 1;
        RegisterRow changed =
                new RegisterRow(row.key(), row.promised(), row.accepted(), value, row.memory(), row.live());
        tables.putRegister(changed);
        return changed;
    }
}
