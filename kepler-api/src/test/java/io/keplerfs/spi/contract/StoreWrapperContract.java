package io.keplerfs.spi.contract;

import static io.keplerfs.spi.contract.StoreUnderTest.done;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.BuiltIns;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@link StoreContract} on a wrapper around the built-in store, which needs {@code kepler-impl} on the class path. */
public abstract class StoreWrapperContract extends StoreContract {
    private final Set<String> reached = ConcurrentHashMap.newKeySet();

    @TempDir
    private Path directory;

    /** The function that the application gives to {@code wrapStore}. */
    protected abstract Store wrap(Store inner) throws Exception;

    @Override
    protected final Store create() throws Exception {
        Store disk = BuiltIns.store(localIn(directory));
        return wrap((Store) Proxy.newProxyInstance(
                Store.class.getClassLoader(), new Class<?>[] {Store.class}, (proxy, method, arguments) -> {
                    reached.add(method.getName());
                    try {
                        return method.invoke(disk, arguments);
                    } catch (InvocationTargetException thrown) {
                        throw thrown.getCause();
                    }
                }));
    }

    @Override
    protected final Optional<Store> reopen() throws Exception {
        return Optional.of(create());
    }

    @Override
    public boolean damage(ChunkId id) throws IOException {
        Path file = directory
                .resolve("chunks")
                .resolve(id.toString().substring(0, 2))
                .resolve(id.toString());
        if (!Files.exists(file)) {
            return false;
        }
        Files.write(file, new byte[] {1});
        return true;
    }

    @Test
    void maintenanceAndCloseReachTheInnerStore() {
        RegisterRow row = StoreUnderTest.valued("cat");
        done(store().markFormatLevel(2));
        done(store().checkTables());
        done(store().damagedRegisters());
        done(store().restoreDamaged(row.key(), row.accepted(), row.value()));
        done(store().replaceDamaged(row));
        assertThat(store().damagedRows()).isZero();
        assertThat(store().quarantinedChunks()).isZero();
        assertThat(store().awaitsRepair()).isFalse();
        store().close();

        assertThat(reached)
                .as("calls that reached the inner store")
                .containsAll(MAINTENANCE)
                .contains("close");
    }
}
