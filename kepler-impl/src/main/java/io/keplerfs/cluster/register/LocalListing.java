package io.keplerfs.cluster.register;

import io.keplerfs.cluster.register.RegisterAnswer.Row;
import io.keplerfs.cluster.register.RegisterAnswer.Rows;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.spi.Fold;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRange;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.Transport;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Lists keys from this node's store: merges several shards of one bucket into one sorted page. */
final class LocalListing {
    /** Most rows of one page. Further rows come with the next page. */
    static final int MAX_ROWS = 10_000;
    /** A page ends with the row that reaches this size. That row still fits into the head of a message. */
    static final int FULL_BYTES = Transport.MAX_HEAD_BYTES / 2;
    /** Rows per query: few queries for a page of small rows, little memory for a page of large ones. */
    private static final int BATCH = 256;
    /** Rows that are listed with their payloads may lack a summary, and then a query reads them whole. A bucket has up to 256 KiB. */
    private static final int BATCH_WITH_PAYLOADS = 16;

    private LocalListing() {}

    static Rows page(Store.Snapshot snapshot, RegisterRequest.ListKeys request) {
        return request.keys().isEmpty() ? range(snapshot, request) : namedKeys(snapshot, request);
    }

    private static Rows namedKeys(Store.Snapshot snapshot, RegisterRequest.ListKeys request) {
        List<Row> rows = new ArrayList<>();
        for (int i = 0; i < request.keys().size(); i++) {
            RegisterKey key = new RegisterKey(
                    request.bucket(), request.shards().get(i), request.keys().get(i));
            RegisterRow found = snapshot.register(key);
            RegisterValue value = RegisterValue.decode(found.value());
            boolean absent = value.absent() || (request.onlyVisible() && found.hidden());
            RegisterValue told =
                    new RegisterValue(value.id(), value.time(), List.of(), 0, absent, value.fence(), new byte[0]);
            rows.add(row(found, told.encode()));
        }
        return new Rows(false, rows);
    }

    private static Row row(RegisterRow row, byte[] value) {
        return new Row(row.key().shard(), row.key().key(), row.accepted(), value);
    }

    private static Rows range(Store.Snapshot snapshot, RegisterRequest.ListKeys request) {
        Fold fold = request.fold();
        int limit = Math.min(request.limit(), MAX_ROWS);
        List<Row> rows = new ArrayList<>();
        Set<Integer> shards = Set.copyOf(request.shards());
        String after = request.after();
        int bytes = 0;
        while (rows.size() < limit) {
            int batch = Math.min(limit - rows.size(), request.withPayload() ? BATCH_WITH_PAYLOADS : BATCH);
            RegisterRange range = RegisterRange.above(request.bucket(), shards, fold, after, batch);
            List<RegisterRow> found =
                    request.onlyVisible() ? snapshot.visibleRegisters(range) : snapshot.registers(range);
            for (RegisterRow register : found) {
                if (bytes >= FULL_BYTES) {
                    return new Rows(true, rows);
                }
                String key = register.key().key();
                boolean needsRest = request.withPayload() && fold.of(key).isEmpty();
                Row row = row(register, (needsRest ? snapshot.register(register.key()) : register).value());
                rows.add(row);
                bytes += row.value().length + key.length() + Row.OVERHEAD_BYTES;
            }
            if (found.size() < batch) {
                return new Rows(false, rows);
            }
            after = fold.beyond(found.get(batch - 1).key().key());
        }
        return new Rows(limit > 0, rows);
    }
}
