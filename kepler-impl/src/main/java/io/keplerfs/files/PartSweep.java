package io.keplerfs.files;

import io.keplerfs.PartUploadInfo.State;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Cleans up after uploads in parts, once an hour. It settles completions whose node has died, removes expired records, and deletes
 * parts whose upload has ended. Each register is swept by the first of its owners that is up. Confined to the loop.
 */
final class PartSweep {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final int PAGE = 100;
    private static final Logger log = LoggerFactory.getLogger(PartSweep.class);

    private final NodeContext node;
    private final PartUploadRecords records;
    private final Parts parts;

    PartSweep(NodeContext node, PartUploadRecords records, Parts parts) {
        this.node = node;
        this.records = records;
        this.parts = parts;
    }

    /** The first sweep comes early, so that a node that restarts often sweeps too. */
    void start() {
        sweepAfter(records.hour().dividedBy(12));
    }

    private void sweepAfter(Duration delay) {
        node.loop().schedule(delay, () -> sweepFrom(new RegisterKey(PartUploadName.PARTS, 0, "")));
    }

    /** Reserved buckets come first in the order of registers, and among them parts come before records. */
    private void sweepFrom(RegisterKey cursor) {
        node.loop().when(node.read(tables -> tables.registersAfter(cursor, PAGE)), (rows, failure) -> {
            if (rows == null || rows.isEmpty() || !cursor.bucket().startsWith("$")) {
                sweepAfter(records.hour());
                return;
            }
            List<RegisterKey> own = rows.stream()
                    .filter(row -> row.live() && isOwnTurn(row.key()))
                    .map(RegisterRow::key)
                    .toList();
            Map<PartUploadName, List<RegisterKey>> byUpload = own.stream()
                    .collect(Collectors.groupingBy(PartUploadName::of, LinkedHashMap::new, Collectors.toList()));
            node.loop()
                    .when(
                            node.loop()
                                    .forEach(
                                            List.copyOf(byUpload.entrySet()),
                                            upload -> sweep(upload.getKey(), upload.getValue())),
                            (swept, never) ->
                                    sweepFrom(rows.get(rows.size() - 1).key()));
        });
    }

    private boolean isOwnTurn(RegisterKey key) {
        return (PartUploadName.isPart(key) || PartUploadName.isRecord(key))
                && !key.key().isEmpty()
                && node.views().ownersOf(key).sets().stream()
                        .flatMap(List::stream)
                        .filter(node.rpc()::reachable)
                        .findFirst()
                        .equals(Optional.of(node.rpc().self()));
    }

    private CompletableFuture<Void> sweep(PartUploadName name, List<RegisterKey> registers) {
        return records.settled(name, TIMEOUT)
                .thenCompose(found -> {
                    if (found.filter(records::isExpired).isPresent()) {
                        return expire(name, found.get());
                    }
                    boolean ended = found.isEmpty() || found.get().state() == State.DONE;
                    return node.loop()
                            .forEach(
                                    registers.stream()
                                            .filter(key -> ended && PartUploadName.isPart(key))
                                            .toList(),
                                    parts::delete);
                })
                .exceptionally(failure -> {
                    log.debug("{} is swept next time: {}", name, failure.toString());
                    return null;
                });
    }

    private CompletableFuture<Void> expire(PartUploadName name, PartUploadRecord record) {
        return records.removeIf(name, records::isExpired, TIMEOUT).thenRun(() -> {
            if (record.state() == State.OPEN) {
                log.info(
                        "upload {} in bucket {} is aborted, because it got no part for seven days",
                        name.id(),
                        name.bucket());
                parts.deleteSoon(name);
            }
        });
    }
}
