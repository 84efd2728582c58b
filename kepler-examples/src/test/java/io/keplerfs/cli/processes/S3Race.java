package io.keplerfs.cli.processes;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Phaser;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.BucketVersioningStatus;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Lets clients of the AWS SDK race through three processes, and kills one of them meanwhile. */
final class S3Race implements AutoCloseable {
    /** Rounds that run side by side, so that a kill hits several calls at different steps. */
    private static final int LANES = 8;

    private static final int MAX_ATTEMPTS = 10;

    /** The errors with which a call may lose a race. */
    private static final Set<String> REFUSALS =
            Set.of("PreconditionFailed", "NoSuchUpload", "InvalidPart", "OperationAborted");

    /** What a client has learnt of its call. */
    enum Answer {
        DONE,
        REFUSED,
        /** The answer was lost with its node, so the call may have happened. */
        NONE
    }

    /** The answers to two calls that began together. */
    record Answers(Answer first, Answer second) {}

    private final S3Daemons cluster;
    private final Map<Daemon, S3Client> clients;
    private final ExecutorService rivals = Executors.newCachedThreadPool();
    private final Set<Daemon> victims = ConcurrentHashMap.newKeySet();
    private volatile List<Daemon> up;

    S3Race(Path home) throws IOException {
        cluster = S3Daemons.start(home);
        up = List.copyOf(daemons().all());
        clients = up.stream().collect(Collectors.toConcurrentMap(Function.identity(), this::connect));
    }

    private S3Client connect(Daemon daemon) {
        return cluster.endpoint(daemon)
                .configure(S3Client.builder())
                .httpClientBuilder(Apache5HttpClient.builder().socketTimeout(Daemons.PATIENCE))
                .build();
    }

    Daemons daemons() {
        return cluster.daemons();
    }

    /** A client of a node that is up. The numbers take the nodes in turn. */
    S3Client client(int number) {
        List<Daemon> nodes = up;
        return clients.get(nodes.get(number % nodes.size()));
    }

    void createVersionedBucket(String bucket) {
        client(0).createBucket(create -> create.bucket(bucket));
        client(0)
                .putBucketVersioning(put -> put.bucket(bucket)
                        .versioningConfiguration(versioning -> versioning.status(BucketVersioningStatus.ENABLED)));
    }

    /** Makes two calls at once through different nodes. */
    Answers between(int round, Consumer<S3Client> first, Consumer<S3Client> second) {
        List<Daemon> nodes = up;
        Phaser start = new Phaser(2);
        CompletableFuture<Answer> rival = CompletableFuture.supplyAsync(
                () -> answer(start, nodes.get((round + 1) % nodes.size()), second), rivals);
        return new Answers(answer(start, nodes.get(round % nodes.size()), first), rival.join());
    }

    private Answer answer(Phaser start, Daemon node, Consumer<S3Client> call) {
        start.arriveAndAwaitAdvance();
        try {
            return untilAdmitted(() -> {
                call.accept(clients.get(node));
                return Answer.DONE;
            });
        } catch (S3Exception failure) {
            if (!REFUSALS.contains(failure.awsErrorDetails().errorCode())) {
                throw failure;
            }
            return Answer.REFUSED;
        } catch (SdkClientException broken) {
            if (!victims.contains(node)) {
                throw broken;
            }
            return Answer.NONE;
        }
    }

    /** Repeats a call that is answered with SlowDown, which promises that it has not happened. */
    static <T> T untilAdmitted(Supplier<T> call) {
        for (int attempt = 1; ; attempt++) {
            try {
                return call.get();
            } catch (S3Exception failure) {
                if (!failure.awsErrorDetails().errorCode().equals("SlowDown") || attempt == MAX_ATTEMPTS) {
                    throw failure;
                }
            }
        }
    }

    /** Runs the rounds side by side, and returns their results in order. */
    <T> List<T> run(int rounds, IntFunction<T> round) {
        return run(rounds, LANES, round);
    }

    <T> List<T> run(int rounds, int lanes, IntFunction<T> round) {
        ExecutorService threads = Executors.newFixedThreadPool(lanes);
        try {
            List<CompletableFuture<T>> results = IntStream.range(0, rounds)
                    .mapToObj(number -> CompletableFuture.supplyAsync(() -> round.apply(number), threads))
                    .toList();
            return results.stream().map(CompletableFuture::join).toList();
        } finally {
            threads.shutdownNow();
        }
    }

    /** Kills the node after a third of the rounds and starts it again at once. The last third waits until it is back. */
    <T> List<T> runAndKill(Daemon victim, int rounds, IntFunction<T> round) {
        CompletableFuture<Void> due = new CompletableFuture<>();
        CompletableFuture<Void> back = due.thenRunAsync(() -> killAndRestart(victim), rivals);
        return run(rounds, number -> {
            if (number == rounds / 3) {
                due.complete(null);
            } else if (number >= 2 * rounds / 3) {
                back.join();
            }
            return round.apply(number);
        });
    }

    private void killAndRestart(Daemon victim) {
        List<Daemon> all = up;
        victims.add(victim);
        up = all.stream().filter(node -> !node.equals(victim)).toList();
        victim.close();
        try {
            daemons().startAll();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
        // The old client still has connections to the dead process.
        clients.put(victim, connect(victim)).close();
        victims.remove(victim);
        up = all;
    }

    static Map<Answers, Long> count(List<Answers> rounds) {
        return rounds.stream().collect(Collectors.groupingBy(Function.identity(), Collectors.counting()));
    }

    @Override
    public void close() {
        rivals.shutdownNow();
        clients.values().forEach(S3Client::close);
        cluster.close();
    }
}
