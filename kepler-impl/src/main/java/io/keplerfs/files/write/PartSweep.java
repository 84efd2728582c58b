package io.keplerfs.files.write;

import io.keplerfs.PartUploadInfo.State;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Patience;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.files.context.LocalDisk;
import io.keplerfs.files.format.PartUploadName;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Cleans up after uploads in parts, once an hour. It settles completions whose node has died, removes expired records, and deletes
 * parts whose upload has ended. Each register is swept by the first of its owners that is up. Confined to the loop.
 */
public record PartSweep(Loop loop, LocalDisk disk, Views views, Rpc rpc, PartUploadRecords records, Parts parts) {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private static final Logger log = LoggerFactory.getLogger(PartSweep.class);

    /** The first sweep comes early, so that a node that restarts often sweeps too. */
    public void start() {
        Duration hour = records.hour();
        loop.jobs().withPause("multipart-sweep", hour, this::sweep).startAfter(hour.dividedBy(12));
    }

    /** An upload that fails does not keep the others from their turn. The sweep then fails at its end. */
    private CompletableFuture<Void> sweep() {
        CompletableFuture<Void> outcome = new CompletableFuture<>();
        return disk.forEachPage(PartUploadName.PARTS, rows -> sweep(rows, outcome))
                .thenCompose(swept -> disk.forEachPage(PartUploadName.RECORDS, rows -> sweep(rows, outcome)))
                .thenRun(() -> outcome.getNow(null));
    }

    private CompletableFuture<Void> sweep(List<RegisterRow> rows, CompletableFuture<Void> outcome) {
        Map<PartUploadName, List<RegisterKey>> byUpload = rows.stream()
                .filter(this::mayNeedWork)
                .map(RegisterRow::key)
                .filter(this::isOwnTurn)
                .collect(Collectors.groupingBy(PartUploadName::of, LinkedHashMap::new, Collectors.toList()));
        return loop.forEach(
                List.copyOf(byUpload.entrySet()),
                upload -> sweep(upload.getKey(), upload.getValue())
                        .handle((swept, failure) -> failure != null && outcome.completeExceptionally(failure)));
    }

    /** Spares the other owners a read for each upload. If this copy is outdated, the next comparison repairs it. */
    private boolean mayNeedWork(RegisterRow row) {
        return PartUploadName.isPart(row.key())
                || PartUploadRecord.of(RegisterValue.decode(row.value()))
                        .filter(record -> record.state() == State.COMPLETING || records.isExpired(record))
                        .isPresent();
    }

    private boolean isOwnTurn(RegisterKey key) {
        return views.ownersOf(key).sets().stream()
                .flatMap(List::stream)
                .filter(rpc::reachable)
                .findFirst()
                .equals(Optional.of(rpc.self()));
    }

    private CompletableFuture<Void> sweep(PartUploadName name, List<RegisterKey> registers) {
        return records.settled(name, TIMEOUT).thenCompose(found -> {
            if (found.filter(records::isExpired).isPresent()) {
                return expire(name, found.get());
            }
            boolean ended = found.isEmpty() || found.get().state() == State.DONE;
            Predicate<RegisterKey> leftOver = key -> ended && PartUploadName.isPart(key);
            return loop.forEach(registers.stream().filter(leftOver).toList(), parts::delete);
        });
    }

    private CompletableFuture<Void> expire(PartUploadName name, PartUploadRecord record) {
        return records.removeIf(name, records::isExpired, Patience.ENDLESS, TIMEOUT)
                .thenRun(() -> {
                    if (record.state() == State.OPEN) {
                        log.info(
                                "upload {} in bucket {} is aborted, because it got no part for seven days",
                                name.id(),
                                BucketNames.bucketOf(name.bucket()));
                        parts.deleteSoon(name);
                    }
                });
    }
}
