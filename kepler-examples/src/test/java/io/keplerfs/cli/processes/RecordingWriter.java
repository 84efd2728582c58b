package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Durability;
import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;

/** Puts, overwrites and deletes files of its own through one node, and remembers what each may contain after a crash. */
final class RecordingWriter {
    static final String BUCKET = "power";
    static final String LOST = "an acknowledged write is lost";

    /** Each tenth write makes a file that stays. The others share so many keys. */
    private static final int BUSY_KEYS = 8;

    private static final int LAST_CHUNKED_WRITES = 15;

    private record Version(long seed, int sizeBytes) {
        static final Version ABSENT = new Version(0, -1);

        byte[] content() {
            byte[] bytes = new byte[sizeBytes];
            new SplittableRandom(seed).nextBytes(bytes);
            return bytes;
        }

        boolean isIn(HttpResponse<byte[]> answer) {
            return equals(ABSENT)
                    ? answer.statusCode() == 404
                    : answer.statusCode() == 200 && Arrays.equals(answer.body(), content());
        }
    }

    private final Http http;
    private final Daemon node;
    private final Durability durability;
    private final boolean chunked;
    private final Random random;
    private final String prefix;
    private final AtomicInteger acknowledged = new AtomicInteger();
    private volatile int limit;

    /** By key: the last acknowledged version, then the later attempts whose outcome is unknown. */
    private final Map<String, List<Version>> allowed = new TreeMap<>();

    RecordingWriter(Http http, Daemon node, Durability durability, boolean chunked, long seed) {
        this.http = http;
        this.node = node;
        this.durability = durability;
        this.chunked = chunked;
        this.random = new Random(seed);
        this.prefix = durability.word() + (chunked ? "-chunked-" : "-inline-") + Long.toHexString(seed) + "/";
    }

    int acknowledged() {
        return acknowledged.get();
    }

    /** Chunks would fill the memory while the test waits for a rare step. Inline files go on. */
    void stopChunksSoon() {
        if (chunked) {
            limit = acknowledged() + LAST_CHUNKED_WRITES;
        }
    }

    /** Ends with the first failure after the cut. Each further attempt would excuse one more outcome. */
    void writeUntil(Callable<Boolean> isCut) throws Exception {
        limit = Integer.MAX_VALUE;
        boolean succeeded = true;
        for (int attempt = 0; acknowledged() < limit && (succeeded || !isCut.call()); attempt++) {
            boolean stays = attempt % 10 == 0;
            String key = prefix + (stays ? "stays-" + allowed.size() : "busy-" + random.nextInt(BUSY_KEYS));
            Version version =
                    !stays && random.nextInt(5) == 0 ? Version.ABSENT : new Version(random.nextLong(), nextSize());
            List<Version> versions = allowed.computeIfAbsent(key, unused -> new ArrayList<>(List.of(Version.ABSENT)));
            succeeded = send(key, version);
            if (succeeded) {
                versions.clear();
                acknowledged.incrementAndGet();
            }
            versions.add(version);
        }
    }

    private int nextSize() {
        if (chunked) {
            // Two chunks, one chunk with direct I/O, one through the page cache, or a large inline file.
            int kind = random.nextInt(20);
            return (kind == 0 ? 1_100_000 : kind < 6 ? 270_000 : kind < 17 ? 140_000 : 70_000) + random.nextInt(10_000);
        }
        return 1 + random.nextInt(random.nextInt(5) == 0 ? 200 : 16_000);
    }

    private boolean send(String key, Version version) throws InterruptedException {
        String keyAndQuery = key + "?durability=" + durability.word();
        try {
            HttpResponse<String> answer = version.equals(Version.ABSENT)
                    ? http.delete(node, BUCKET, keyAndQuery)
                    : http.put(
                            node, BUCKET, keyAndQuery, BodyPublishers.ofByteArray(version.content()), Daemons.PATIENCE);
            return answer.statusCode() / 100 == 2;
        } catch (IOException noAnswer) {
            return false;
        }
    }

    /** Reads every file. A fast write may need time to reach its owners. */
    void assertNothingIsLost() {
        allowed.forEach((key, versions) -> {
            HttpResponse<byte[]> answer = await(key + " is one of " + versions)
                    .pollInSameThread()
                    .pollDelay(Duration.ZERO)
                    .atMost(Daemons.PATIENCE)
                    .until(
                            () -> read(key),
                            it -> durability == Durability.FAST ? isOneOf(versions, it) : it.statusCode() != 503);
            assertThat(isOneOf(versions, answer))
                    .withFailMessage(
                            "%s: %s has status %d and %d bytes, but must be one of %s",
                            LOST, key, answer.statusCode(), answer.body().length, versions)
                    .isTrue();
        });
    }

    private HttpResponse<byte[]> read(String key) throws InterruptedException {
        try {
            return http.get(node, BUCKET, key);
        } catch (IOException brokenOff) {
            throw new AssertionError(LOST + ": " + key + " cannot be read to its end", brokenOff);
        }
    }

    private static boolean isOneOf(List<Version> versions, HttpResponse<byte[]> answer) {
        return versions.stream().anyMatch(version -> version.isIn(answer));
    }
}
