package io.keplerfs.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.GetOptions;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.ReadableByteChannel;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A program for the API of commit 5b92dcc. It uses only what that commit has, and every call of it that is deprecated. */
@SuppressWarnings("deprecation")
class DeprecatedCallsTest {
    private static final byte[] HELLO = "hello".getBytes(UTF_8);

    private static KeplerNode node;
    private static Bucket bucket;

    @BeforeAll
    static void startANodeFromInstances() throws IOException {
        InMemoryNetwork network = InMemoryNetwork.create();
        node = KeplerNode.start(KeplerOptions.builder()
                .label("node-a")
                .httpPort(KeplerOptions.NO_HTTP)
                .transport(network.newTransport())
                .membership(network.newMembership())
                .store(network.newStore())
                .build());
        bucket = node.cluster().createBucket("reports");
    }

    @AfterAll
    static void closeTheNode() {
        node.close();
    }

    @Test
    void headReturnsTheFileOrFails() throws IOException {
        FileInfo written = bucket.put("head", HELLO);

        assertThat(bucket.head("head").version()).isEqualTo(written.version());
        assertThatThrownBy(() -> bucket.head("missing")).isInstanceOf(NotFoundException.class);
    }

    @Test
    void channelsCarryTheBytesAndStayOpen() throws IOException {
        ReadableByteChannel source = Channels.newChannel(new ByteArrayInputStream(HELLO));
        ByteArrayOutputStream target = new ByteArrayOutputStream();

        bucket.put("channel", source, PutOptions.defaults());
        long written = bucket.snapshot("channel", GetOptions.defaults()).transferTo(Channels.newChannel(target), 1, 3);

        assertThat(source.isOpen()).isTrue();
        assertThat(written).isEqualTo(3);
        assertThat(target.toString(UTF_8)).isEqualTo("ell");
    }

    @Test
    void theLimitCutsAPageButNoIteration() throws IOException {
        for (String key : List.of("list/a", "list/b", "list/c")) {
            bucket.put(key, HELLO);
        }
        ListOptions options = ListOptions.prefix("list/").withLimit(2);

        ListPage page = bucket.listAsync(options).join();

        assertThat(options.limit()).isEqualTo(2);
        assertThat(ListOptions.prefix("").limit()).isEqualTo(ListOptions.MAX_LIMIT);
        assertThat(page.files()).extracting(FileInfo::key).containsExactly("list/a", "list/b");
        assertThat(bucket.iterate(options))
                .toIterable()
                .extracting(FileInfo::key)
                .containsExactly("list/a", "list/b", "list/c");
    }

    @Test
    void conflictsAreListedWithoutADelimiter() {
        ListOptions all = ListOptions.prefix("");

        assertThat(bucket.conflicts().listAsync(all).join().conflicts()).isEmpty();
        assertThatThrownBy(() ->
                        bucket.conflicts().listAsync(all.withDelimiter("/")).join())
                .hasCauseInstanceOf(InvalidRequestException.class);
    }

    @Test
    void thePresetsFenceAndChooseTheDurability() throws IOException {
        bucket.put("fenced", HELLO, PutOptions.fencing(7));
        FileInfo everywhere = bucket.put("durable", HELLO, PutOptions.durability(Durability.ALL));

        assertThatThrownBy(() -> bucket.put("fenced", HELLO, PutOptions.fencing(6)))
                .isInstanceOf(PreconditionFailedException.class);
        assertThat(everywhere.receipt().orElseThrow().durability()).isEqualTo(Durability.ALL);
    }

    @Test
    void theBuilderCollectsOptionsAlsoWithoutChaining() throws IOException {
        AtomicLong progress = new AtomicLong();
        PutOptions.Builder builder = PutOptions.builder()
                .durability(Durability.ALL)
                .fencingToken(3)
                .contentType("text/plain")
                .timeout(Duration.ofSeconds(20))
                .progress((done, total) -> progress.set(done));
        PutOptions plain = builder.build();
        Map.of("Color", "blue").forEach(builder::metadata);

        FileInfo written = bucket.put("built", HELLO, builder.build());

        assertThat(written.contentType()).isEqualTo("text/plain");
        assertThat(written.metadata()).isEqualTo(Map.of("color", "blue"));
        assertThat(progress).hasValue(HELLO.length);
        assertThat(plain.metadata()).isEmpty();
        assertThat(plain.durability()).isEqualTo(Durability.ALL);
        assertThat(plain.fencingToken()).hasValue(3);
        assertThat(plain.timeout()).isEqualTo(Duration.ofSeconds(20));
    }

    @Test
    void theBuilderSetsOneCondition() throws IOException {
        PutOptions.Builder ifAbsent = PutOptions.builder().onlyIfAbsent();
        PutOptions.Builder ifFirst = PutOptions.builder()
                .ifMatch(bucket.put("if", HELLO, ifAbsent.build()).etag());

        bucket.put("if", new byte[1], ifFirst.build());

        for (PutOptions.Builder stale : List.of(ifAbsent, ifFirst)) {
            assertThatThrownBy(() -> bucket.put("if", HELLO, stale.build()))
                    .isInstanceOf(PreconditionFailedException.class);
        }
        assertThatThrownBy(ifFirst.onlyIfAbsent()::build).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void versionRepeatsTheWriteThatNewVersionHasNamed() throws IOException {
        VersionId id = new VersionId(new UUID(0, 42));
        PutOptions first = PutOptions.ifAbsent().toBuilder().newVersion(id).build();
        PutOptions again = first.toBuilder().version(id).build();

        assertThat(bucket.put("once", HELLO, first).version()).isEqualTo(id);
        assertThat(bucket.put("once", HELLO, again).version()).isEqualTo(id);
        assertThat(first.repeats()).isFalse();
        assertThat(again.repeats()).isTrue();
        assertThat(again.onlyIfAbsent()).isTrue();
    }
}
