package io.keplerfs.backend.disk;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.backend.disk.log.OpenSegments;
import io.keplerfs.backend.disk.tables.LoggedValues;
import io.keplerfs.backend.disk.tables.OneRegister;
import io.keplerfs.backend.disk.tables.RegisterCache;
import io.keplerfs.backend.disk.tables.RegisterTable.Stored;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Answers queries of one register without the writer's connection. Thread-safe. The last change of the register decides who can answer:
 *
 * <pre>
 * the change is   the row comes from
 * committed       the cache, or else a read connection
 * durable         the cache
 * not durable     nobody here: the query must wait for the sync
 * </pre>
 *
 * <p>An answer counts only if the register has not changed while the query ran. All methods return empty if they have no answer.
 */
record RegisterQueries(
        RegisterCache cache, WriteConnection writing, ReadConnectionPool readers, OpenSegments segments) {

    /** How much of the value a query looks at. */
    enum Need {
        NOTHING,
        SUMMARY,
        WHOLE
    }

    /** Never blocks. */
    <T> Optional<CompletableFuture<T>> fromMemory(RegisterKey key, Need need, Function<Store.Snapshot, T> query) {
        long changedAt = cache.changedAt(key);
        return cached(key, changedAt)
                .flatMap(row -> fromCache(row, need))
                .flatMap(stored -> answer(stored, changedAt, query));
    }

    <T> Optional<CompletableFuture<T>> fromDisk(RegisterKey key, Need need, Function<Store.Snapshot, T> query)
            throws IOException {
        long changedAt = cache.changedAt(key);
        try {
            Optional<Stored> row = cached(key, changedAt);
            if (row.isPresent()) {
                return answer(withValue(row.get(), need, changedAt), changedAt, query);
            } else if (changedAt <= writing.committed()) {
                return answer(fromTable(key, need, changedAt), changedAt, query);
            }
            return Optional.empty();
        } catch (SQLException movedOrDamaged) {
            // An ordinary query finds a value that the cleaner has moved, and reports damage.
            return Optional.empty();
        }
    }

    private Optional<Stored> cached(RegisterKey key, long changedAt) {
        return changedAt <= writing.durable() ? cache.row(key) : Optional.empty();
    }

    private Optional<Stored> fromCache(Stored row, Need need) {
        return switch (need) {
            case NOTHING -> Optional.of(row);
            case SUMMARY -> cache.withSummary(row);
            case WHOLE -> cache.withValue(row);
        };
    }

    private Stored fromTable(RegisterKey key, Need need, long changedAt) throws IOException, SQLException {
        Stored stored = readers.query(snapshot -> need == Need.WHOLE
                ? snapshot.tables().registers().find(key)
                : snapshot.tables().registers().findListed(key));
        cache.offerRow(stored, changedAt);
        if (need == Need.WHOLE) {
            cache.offerValue(stored, changedAt);
        }
        return stored;
    }

    private Stored withValue(Stored row, Need need, long changedAt) throws SQLException {
        Optional<Stored> known = fromCache(row, need);
        if (known.isPresent()) {
            return known.get();
        }
        Stored stored = row.withValue(LoggedValues.read(row.span(), segments).value());
        cache.offerValue(stored, changedAt);
        return stored;
    }

    private <T> Optional<CompletableFuture<T>> answer(
            Stored stored, long changedAt, Function<Store.Snapshot, T> query) {
        return OneRegister.query(stored.row(), cache, query)
                .filter(result -> cache.changedAt(stored.row().key()) == changedAt)
                .map(result -> completedFuture(result.value()));
    }
}
