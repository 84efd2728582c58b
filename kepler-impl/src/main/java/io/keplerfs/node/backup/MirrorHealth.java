package io.keplerfs.node.backup;

import io.keplerfs.NodeHealth;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.base.async.Loop;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Tells health the state and the lag of each mirror. It reads them only when it is asked, and never holds a probe up for long. Thread-safe. */
public final class MirrorHealth {
    private static final Duration FRESH_FOR = Duration.ofSeconds(1);

    /** A probe of Kubernetes waits one second, and the members may have taken half of that. */
    private static final Duration READ_WITHIN = Duration.ofMillis(200);

    /** A cluster may have thousands of mirrors. Those with a warning come first. */
    private static final int MOST_NAMED = 20;

    private record Reading(List<FollowerStatus> mirrors, long atNanos) {}

    private final Loop loop;
    private final Supplier<CompletableFuture<List<FollowerStatus>>> followers;
    private final AtomicBoolean isReading = new AtomicBoolean();
    private volatile Reading last;

    public MirrorHealth(Loop loop, Supplier<CompletableFuture<List<FollowerStatus>>> followers) {
        this.loop = loop;
        this.followers = followers;
        this.last = new Reading(List.of(), loop.nanoTime() - FRESH_FOR.toNanos());
    }

    /** Adds sentences to the reason, which still ends with the problem of the keys. */
    public static NodeHealth addTo(NodeHealth own, List<String> sentences) {
        String end = own.keyProblem().isEmpty() ? "" : "; " + own.keyProblem();
        String start = own.reason().substring(0, own.reason().length() - end.length());
        String reason =
                start + sentences.stream().map(sentence -> "; " + sentence).collect(Collectors.joining()) + end;
        return new NodeHealth(own.live(), own.ready(), own.writableShare(), own.redundant(), reason, own.keyProblem());
    }

    /** Reads the mirrors again if that is due. Never fails. */
    public CompletableFuture<?> refresh() {
        long nowNanos = loop.nanoTime();
        if (nowNanos - last.atNanos < FRESH_FOR.toNanos() || !isReading.compareAndSet(false, true)) {
            return CompletableFuture.completedFuture(true);
        }
        return loop.awaitAtMost(READ_WITHIN, followers.get().whenComplete((all, failure) -> {
            if (all != null) {
                last = new Reading(
                        all.stream()
                                .filter(one -> one.kind() == FollowerStatus.Kind.MIRROR)
                                .toList(),
                        nowNanos);
            }
            isReading.set(false);
        }));
    }

    /**
     * Returns one sentence for each mirror, as it was last read. The time since then counts as lag.
     *
     * @param withCauses false for the gateway, where any access key may ask, because a cause can name a server or a file
     */
    public List<String> describe(boolean withCauses) {
        Reading reading = last;
        List<String> sentences = reading.mirrors.stream()
                .sorted(Comparator.comparing(mirror -> mirror.warning().isEmpty()))
                .limit(MOST_NAMED)
                .map(mirror -> "the mirror of " + mirror.bucket() + " to " + mirror.target() + " is "
                        + mirror.state().word()
                        + lagOf(mirror, reading)
                                .map(lag -> " with a lag of " + lag.toSeconds() + " s")
                                .orElse(", and has not ended its first pass")
                        + (mirror.failedKeys() > 0 ? ", and lacks " + mirror.failedKeys() + " refused files" : "")
                        + (withCauses && !mirror.problem().isEmpty() ? ": " + mirror.problem() : ""))
                .toList();
        int more = reading.mirrors.size() - sentences.size();
        return more == 0
                ? sentences
                : Stream.concat(sentences.stream(), Stream.of(more + " more mirrors are not named"))
                        .toList();
    }

    private Optional<Duration> lagOf(FollowerStatus mirror, Reading reading) {
        return mirror.lag().map(lag -> lag.plusNanos(loop.nanoTime() - reading.atNanos));
    }
}
