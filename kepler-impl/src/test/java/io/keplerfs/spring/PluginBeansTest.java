package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.BucketSettings;
import io.keplerfs.GetOptions;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.SeedProvider;
import io.keplerfs.spi.ChunkStorage;
import io.keplerfs.spi.EncryptionKeyProvider;
import io.keplerfs.spi.Membership;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.Transport;
import io.keplerfs.values.ChunkId;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

class PluginBeansTest {
    private final InMemoryNetwork network = InMemoryNetwork.create();
    private final SeedProvider first = List::of;
    private final SeedProvider second = List::of;

    @TempDir
    private Path directory;

    private ApplicationContextRunner onTheNetwork() {
        return Applications.plain()
                .withPropertyValues("kepler.label=app", "kepler.data-directory=" + directory)
                .withBean(Transport.class, network::newTransport)
                .withBean(Membership.class, network::newMembership);
    }

    @Test
    void theNodeRunsOnTheBeansOfTheApplication() {
        onTheNetwork().withBean(Store.class, network::newStore).run(context -> {
            KeplerOptions options = context.getBean(KeplerOptions.class);

            assertThat(context.getBean(KeplerNode.class).awaitReady(Applications.PATIENCE))
                    .isTrue();
            assertThat(options.transport().orElseThrow().get()).isSameAs(context.getBean(Transport.class));
            assertThat(options.membership().orElseThrow().get()).isSameAs(context.getBean(Membership.class));
            assertThat(directory).isEmptyDirectory();
        });
    }

    @Test
    void aKeyProviderEncryptsTheResourcesOfABucket() {
        EncryptionKeyProvider keys = () -> Map.of("default", List.of(new SecretKeySpec(new byte[32], "AES")));
        byte[] content = {1, 2, 3, 4, 5, 6, 7, 8, 9};

        onTheNetwork()
                .withBean(Store.class, network::newStore)
                .withBean(EncryptionKeyProvider.class, () -> keys)
                .run(context -> {
                    KeplerNode node = context.getBean(KeplerNode.class);
                    assertThat(node.awaitReady(Applications.PATIENCE)).isTrue();
                    node.cluster().createBucket("secret", BucketSettings.DEFAULTS.withEncryption());
                    KeplerResource resource =
                            context.getBean(KeplerTemplate.class).resource("secret", "a");
                    try (OutputStream out = resource.getOutputStream()) {
                        out.write(content);
                    }

                    assertThat(resource.contentLength()).isEqualTo(content.length);
                    assertThat(resource.getInputStream()).hasBinaryContent(content);
                    assertThat(node.cluster()
                                    .bucket("secret")
                                    .open("a", GetOptions.defaults().withStoredBytes())
                                    .readAllBytes())
                            .isNotEqualTo(content);
                });
    }

    @Test
    void aStoreFactoryLearnsOfItsNode() {
        List<String> labels = new ArrayList<>();
        Store.Factory factory = local -> {
            labels.add(local.label());
            return network.newStore();
        };

        onTheNetwork()
                .withBean(Store.Factory.class, () -> factory)
                .run(context -> assertThat(labels).containsExactly("app"));
    }

    @Test
    void aChunkStorageGetsTheBytesAndOutlivesTheNode() {
        MapStorage storage = new MapStorage();
        AtomicBoolean nodeWasLive = new AtomicBoolean(true);

        onTheNetwork()
                .withBean(ChunkStorage.class, () -> storage, bean -> bean.setLazyInit(true))
                .run(context -> {
                    KeplerNode node = context.getBean(KeplerNode.class);
                    storage.atEnd = () -> nodeWasLive.set(node.health().live());
                    node.cluster().createBucket("files").put("a", new byte[100_000]);
                });

        assertThat(storage.chunks.values()).anyMatch(chunk -> chunk.capacity() >= 100_000);
        assertThat(nodeWasLive).isFalse();
    }

    @Test
    void oneSeedProviderIsTakenAndSeveralNeedAChoice() {
        ApplicationContextRunner one = Applications.plain()
                .withPropertyValues("kepler.label=app", "kepler.gossip-port=0", "kepler.transfer-port=0")
                .withBean(Store.class, network::newStore)
                .withBean("first", SeedProvider.class, () -> first);
        ApplicationContextRunner two = one.withBean("second", SeedProvider.class, () -> second);

        assertTakes(first, one);
        two.run(context ->
                assertThat(context.getBean(KeplerOptions.class).seedProvider()).isEmpty());
        assertTakes(
                second,
                two.withBean("choice", KeplerOptionsCustomizer.class, () -> options -> options.seedProvider(second)));
        assertTakes(second, one.withBean("second", SeedProvider.class, () -> second, bean -> bean.setPrimary(true)));
    }

    @Test
    void aBeanGivesWayToWhatTheApplicationHasSet() {
        Applications.inMemory()
                .withBean(SeedProvider.class, () -> first)
                .withBean(ChunkStorage.class, MapStorage::new)
                .run(context -> {
                    assertThat(context.getBean(KeplerOptions.class).seedProvider())
                            .isEmpty();
                    assertThat(context.getBean(KeplerOptions.class).chunkStorage())
                            .isEmpty();
                });
    }

    private static void assertTakes(SeedProvider expected, ApplicationContextRunner application) {
        application.run(context ->
                assertThat(context.getBean(KeplerOptions.class).seedProvider()).containsSame(expected));
    }

    private static final class MapStorage implements ChunkStorage, DisposableBean {
        final Map<ChunkId, ByteBuffer> chunks = new ConcurrentHashMap<>();
        Runnable atEnd = () -> {};

        @Override
        public void put(ChunkId id, ByteBuffer bytes) {
            chunks.put(id, ByteBuffer.allocate(bytes.remaining()).put(bytes));
        }

        @Override
        public boolean read(ChunkId id, int offset, ByteBuffer into) {
            ByteBuffer chunk = chunks.get(id);
            if (chunk != null) {
                into.put(chunk.slice(offset, Math.min(into.remaining(), chunk.capacity() - offset)));
            }
            return chunk != null;
        }

        @Override
        public void delete(ChunkId id) {
            chunks.remove(id);
        }

        @Override
        public Set<ChunkId> list(String prefix) {
            return chunks.keySet().stream()
                    .filter(id -> id.toString().startsWith(prefix))
                    .collect(Collectors.toSet());
        }

        @Override
        public void destroy() {
            atEnd.run();
        }
    }
}
