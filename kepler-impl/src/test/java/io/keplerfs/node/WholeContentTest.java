package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.GetOptions;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;

class WholeContentTest {
    private static final int CHUNK = 256 << 10;

    @Test
    void filesAndRangesOfFewAndManyChunksAreReadIntoOneArray() throws IOException {
        try (KeplerNode node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .chunkSizeBytes(CHUNK)
                .build())) {
            Bucket files = node.cluster().createBucket("files");
            for (int size : new int[] {10, CHUNK, 2 * CHUNK + 1, 7 * CHUNK + 1}) {
                byte[] content = new byte[size];
                new Random(size).nextBytes(content);
                files.put("file", content);

                assertThat(Arrays.mismatch(files.get("file"), content)).isEqualTo(-1);
                try (InputStream range = files.snapshot("file", GetOptions.defaults()).stream(1, size - 2)) {
                    assertThat(Arrays.mismatch(range.readAllBytes(), Arrays.copyOfRange(content, 1, size - 1)))
                            .isEqualTo(-1);
                }
                InputStream in = files.open("file");
                assertThat(in.readNBytes(3)).hasSize(3);
                assertThat(Arrays.mismatch(in.readAllBytes(), Arrays.copyOfRange(content, 3, size)))
                        .isEqualTo(-1);
                assertThat(in.readAllBytes()).isEmpty();
                in.close();
                assertThatThrownBy(in::readAllBytes).isInstanceOf(IOException.class);
            }
        }
    }
}
