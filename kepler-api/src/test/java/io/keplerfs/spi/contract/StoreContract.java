package io.keplerfs.spi.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.keplerfs.spi.Pin;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.StampedRegister;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests what every {@link Store} promises. An implementation is right when its subclass of this passes. The tests are in the
 * interfaces, one for each group of promises.
 */
@Timeout(180)
public abstract class StoreContract
        implements RegisterTableContract, TransactionContract, ChunkContract, TableContract, DigestContract {
    /** A store works without these, but a wrapper that drops them turns off the format mark or the repair of rows. */
    static final Set<String> MAINTENANCE = Set.of(
            "markFormatLevel",
            "checkTables",
            "damagedRegisters",
            "restoreDamaged",
            "replaceDamaged",
            "damagedRows",
            "quarantinedChunks",
            "awaitsRepair");

    /** As after a weekend in which the cluster was stopped. */
    private final AtomicLong clusterMillis =
            new AtomicLong(System.currentTimeMillis() - Duration.ofHours(42).toMillis());

    private boolean hasClock;
    private Store store;

    /** Creates an empty store. Called once before each test. */
    protected abstract Store create() throws Exception;

    /** Returns what a node would give to the store. Use it in {@link #create}, or the test of the clock is skipped. */
    protected Store.Local localIn(Path directory) {
        hasClock = true;
        return new Store.Local(
                "contract", directory, true, new RecordedThreads(StoreUnderTest.node(1)), clusterMillis::get);
    }

    @Test
    void timesComeFromTheClockOfTheNode() {
        assumeTrue(hasClock, "create() does not use localIn(), so this store cannot know the time of its node");
        long written = clusterMillis.addAndGet(60_000);
        ChunkId chunk = stored(new byte[] {1});
        RegisterRow register = StoreUnderTest.valued("cat");
        write(tables -> {
            tables.putRegister(register);
            tables.pin(StoreUnderTest.absentChunk(1), StoreUnderTest.pin(1));
        });

        OptionalLong unreferenced = read(tables -> tables.unreferencedSince(chunk));
        long stamp = read(tables -> tables.stampOf(register.key()));
        List<Pin> uploads = read(tables -> tables.uploadsIn(Reference.State.INTENT, written, 1));
        assertThat(unreferenced).as("time of a chunk, by Local.clusterMillis").hasValue(written);
        assertThat(stamp).as("stamp of a register").isEqualTo(StampedRegister.stampAt(written));
        assertThat(uploads).as("references until now").hasSize(1);

        long collected = clusterMillis.addAndGet(60_000);
        StoreUnderTest.done(store.collect(List.of(chunk)));
        assertThat(StoreUnderTest.done(store.purge(written))).as("purged early").isZero();
        assertThat(StoreUnderTest.done(store.purge(collected)))
                .as("purged when due")
                .isOne();
    }

    /** A store with another store in a field counts as a wrapper. {@link StoreWrapperContract} also follows the calls. */
    @Test
    void aWrapperKeepsTheMaintenanceOfItsStore() throws IllegalAccessException {
        Set<String> dropped = new TreeSet<>();
        for (Class<?> type = store.getClass(); type != null; type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                if (field.trySetAccessible() && field.get(store) instanceof Store inner) {
                    dropped.addAll(maintenanceOf(inner));
                }
            }
        }
        dropped.removeAll(maintenanceOf(store));
        assertThat(dropped)
                .as("methods that the wrapper drops. Extend ForwardingStore")
                .isEmpty();
    }

    private static Set<String> maintenanceOf(Store store) {
        return Stream.of(store.getClass().getMethods())
                .filter(method -> method.getDeclaringClass() != Store.class)
                .map(Method::getName)
                .filter(MAINTENANCE::contains)
                .collect(Collectors.toSet());
    }

    /** Opens the data of the last store again, after that was closed. Empty if the implementation keeps nothing. */
    protected Optional<Store> reopen() throws Exception {
        return Optional.empty();
    }

    @Override
    public final Store store() {
        return store;
    }

    @Override
    public final Optional<Store> reopened() throws Exception {
        store.close();
        Optional<Store> again = reopen();
        again.ifPresent(opened -> store = opened);
        return again;
    }

    @BeforeEach
    final void createStore() throws Exception {
        store = create();
    }

    @AfterEach
    final void closeStore() {
        store.close();
    }
}
