package io.keplerfs.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.keplerfs.backend.memory.MemoryStore;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimNetwork;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.spi.ForwardingStore;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Tests which new chunks an owner hashes. */
class ChunkVerifierTest {
    private static final NodeId COORDINATOR = id(8);
    private static final NodeId OTHER = id(9);

    private final SimLoop world = new SimLoop(1);
    private final SimNetwork network = new SimNetwork(world, SimNetwork.Weather.FINE);

    private final class Owner {
        private final ChunkVerifier verifier;
        private boolean hashed;

        Owner(int number) {
            verifier = new ChunkVerifier(
                    network.attach(id(number), new SimProcess(world, 0)),
                    new ForwardingStore(new MemoryStore(id(number), Runnable::run, () -> 1)) {
                        @Override
                        public CompletableFuture<Void> writeChunk(ChunkId id, ByteBuffer bytes) {
                            hashed = true;
                            return super.writeChunk(id, bytes);
                        }

                        @Override
                        public CompletableFuture<Void> writeHashedChunk(ChunkId id, ByteBuffer bytes) {
                            hashed = false;
                            return CompletableFuture.completedFuture(null);
                        }
                    });
        }

        /** Writes so many sound chunks, and returns the numbers of those that the store has hashed. */
        List<Integer> hashedOf(NodeId coordinator, int chunks) {
            return IntStream.range(0, chunks)
                    .filter(number -> {
                        verifier.write(coordinator, HashedChunk.of(bytes(number)), bytes(number))
                                .join();
                        return hashed;
                    })
                    .boxed()
                    .toList();
        }

        boolean refuses(HashedChunk chunk, ByteBuffer bytes) {
            return verifier.write(COORDINATOR, chunk, bytes).isCompletedExceptionally();
        }
    }

    private static NodeId id(int number) {
        return new NodeId(new UUID(0, number));
    }

    private static ByteBuffer bytes(int number) {
        return ByteBuffer.allocate(8).putInt(0, number);
    }

    /** What a coordinator sends whose SHA-256 is wrong. */
    private static HashedChunk miscalculated(ByteBuffer bytes) {
        ChunkId wrong = ChunkId.of(bytes(-1));
        CRC32C crc = new CRC32C();
        crc.update(bytes.duplicate());
        crc.update(wrong.bytes());
        return new HashedChunk(wrong, Optional.of(crc.getValue()));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 16_383, 16_384, 16_385, 100_000})
    void hashAndCrcCoverExactlyTheBytesBetweenPositionAndLimit(int size) {
        byte[] all = new byte[size + 10];
        new Random(size).nextBytes(all);
        ByteBuffer part = ByteBuffer.wrap(all, 3, size);

        HashedChunk chunk = HashedChunk.of(part);

        assertThat(chunk.id()).isEqualTo(ChunkId.of(part));
        assertThat(chunk.matches(ByteBuffer.allocateDirect(size).put(0, all, 3, size)))
                .isTrue();
        assertThat(chunk.matches(ByteBuffer.wrap(all, 3, size + 1))).isFalse();
        assertThat(part.position()).isEqualTo(3);
    }

    @Test
    void eachOwnerHashesOneChunkInSixteenAndOwnersChooseDifferentOnes() {
        List<Integer> first = new Owner(1).hashedOf(COORDINATOR, 3200);
        List<Integer> second = new Owner(2).hashedOf(COORDINATOR, 3200);

        assertThat(first).hasSizeBetween(190, 210).isEqualTo(new Owner(1).hashedOf(COORDINATOR, 3200));
        assertThat(second).hasSizeBetween(190, 210);
        assertThat(first.stream().filter(second::contains)).hasSizeLessThan(50);
    }

    @Test
    void aChunkThatComesAgainAndAgainIsHashedInTheEnd() {
        Owner owner = new Owner(1);

        assertThat(IntStream.range(0, 16).filter(again -> owner.refuses(miscalculated(bytes(1)), bytes(1))))
                .containsExactly(15);
    }

    @Test
    void aNodeDoesNotSampleWhatItHasHashedItself() {
        assertThat(new Owner(1).hashedOf(id(1), 100)).isEmpty();
    }

    @Test
    void afterOneWrongIdAllChunksOfThatCoordinatorAreHashedAndTheLogSaysWhatToDo() {
        Logger logger = (Logger) LoggerFactory.getLogger(ChunkVerifier.class);
        ListAppender<ILoggingEvent> heard = new ListAppender<>();
        heard.start();
        logger.addAppender(heard);
        Owner owner = new Owner(1);
        try {
            owner.hashedOf(COORDINATOR, 15);
            assertThat(owner.refuses(miscalculated(bytes(1)), bytes(1))).isTrue();
            assertThat(owner.refuses(miscalculated(bytes(2)), bytes(2))).isTrue();
        } finally {
            logger.detachAppender(heard);
        }

        assertThat(owner.hashedOf(COORDINATOR, 100)).hasSize(100);
        assertThat(owner.hashedOf(OTHER, 100)).hasSizeLessThan(10);
        assertThat(heard.list)
                .map(ILoggingEvent::getFormattedMessage)
                .filteredOn(line -> line.contains(ChunkId.of(bytes(-1)).toString()))
                .singleElement()
                .asString()
                .contains("under a wrong hash", "test its memory", "kepler scrub start");
    }

    @Test
    void damageOnTheWayIsRefusedAndIsNotHeldAgainstTheCoordinator() {
        Owner owner = new Owner(1);

        assertThat(IntStream.range(0, 40)).allMatch(again -> owner.refuses(HashedChunk.of(bytes(1)), bytes(2)));
        assertThat(owner.hashedOf(COORDINATOR, 100)).hasSizeLessThan(10);
    }

    @Test
    void aDamagedCrcCostsOnlyAHash() {
        HashedChunk chunk = HashedChunk.of(bytes(1));

        assertThat(new Owner(1).refuses(new HashedChunk(chunk.id(), chunk.crc().map(crc -> crc ^ 1)), bytes(1)))
                .isFalse();
    }
}
