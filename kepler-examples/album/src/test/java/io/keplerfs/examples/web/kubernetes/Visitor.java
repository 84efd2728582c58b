package io.keplerfs.examples.web.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.examples.web.AlbumClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Adds a picture and looks at an earlier one, again and again, through any ready pod. It repeats a request until it succeeds. */
final class Visitor implements AutoCloseable {
    private static final Duration PAUSE = Duration.ofMillis(200);

    private record Added(String path, byte[] content) {}

    private interface Request {
        HttpResponse<byte[]> send(InetSocketAddress pod) throws IOException, InterruptedException;
    }

    private final Supplier<List<InetSocketAddress>> endpoints;
    private final Site site;
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final Random random = new Random(46);
    private final List<Added> added = new CopyOnWriteArrayList<>();
    private final List<String> failures = new ArrayList<>();
    private final List<String> wrongAnswers = new ArrayList<>();
    private long longestGapNanos;
    private long unansweredSinceNanos;
    private boolean failing;
    private boolean reads;

    Visitor(Supplier<List<InetSocketAddress>> endpoints, Site site) {
        this.endpoints = endpoints;
        this.site = site;
        thread.scheduleWithFixedDelay(this::visit, 0, PAUSE.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void visit() {
        unansweredSinceNanos = failing ? unansweredSinceNanos : System.nanoTime();
        try {
            failing = !(reads ? read() : write());
            reads = failing ? reads : !reads;
        } catch (IOException | InterruptedException | RuntimeException broken) {
            wrongAnswers.add("the visitor has failed: " + broken);
        }
        longestGapNanos = Math.max(longestGapNanos, System.nanoTime() - unansweredSinceNanos);
    }

    /** Pictures of up to 64 KiB are stored in their manifests, and larger ones in chunks. Both kinds occur. */
    private boolean write() throws IOException, InterruptedException {
        byte[] content = AlbumClient.picture("png", 10 + random.nextInt(290), random.nextLong());
        Optional<HttpResponse<byte[]>> answer = send(pod -> site.upload(pod, content));
        answer.ifPresent(created -> added.add(new Added(site.path(created), content)));
        return answer.isPresent();
    }

    private boolean read() throws InterruptedException {
        Added picture = added.get(random.nextInt(added.size()));
        Optional<HttpResponse<byte[]>> answer = send(pod -> site.get(pod, picture.path()));
        answer.filter(served -> !Arrays.equals(served.body(), picture.content()))
                .ifPresent(served -> wrongAnswers.add(served + " has other bytes"));
        return answer.isPresent();
    }

    /** Returns the answer, or nothing if the request has failed in a way that may pass. */
    private Optional<HttpResponse<byte[]>> send(Request request) throws InterruptedException {
        List<InetSocketAddress> pods = endpoints.get();
        if (pods.isEmpty()) {
            failures.add("no pod is ready");
            return Optional.empty();
        }
        try {
            HttpResponse<byte[]> answer = request.send(pods.get(random.nextInt(pods.size())));
            if (answer.statusCode() < 300) {
                return Optional.of(answer);
            }
            (List.of(503, 504).contains(answer.statusCode()) ? failures : wrongAnswers).add(answer.toString());
        } catch (IOException unanswered) {
            failures.add(unanswered.toString());
        }
        return Optional.empty();
    }

    /** Waits until this many further pictures are stored. */
    void awaitPictures(int count) {
        int wanted = added.size() + count;
        await().atMost(Duration.ofMinutes(5)).until(() -> added.size() >= wanted);
    }

    /** Stops, prints the figures, and returns the longest time from the first attempt of a request to its success. */
    Duration stop() throws InterruptedException {
        thread.shutdown();
        assertThat(thread.awaitTermination(2 * Site.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                .isTrue();
        Duration gap = Duration.ofNanos(longestGapNanos);
        System.out.printf(
                "%d pictures added, %d failed attempts %s, longest gap %d ms%n",
                added.size(),
                failures.size(),
                failures.stream().distinct().limit(5).toList(),
                gap.toMillis());
        assertThat(wrongAnswers).isEmpty();
        assertThat(added).isNotEmpty();
        return gap;
    }

    /** Call it after {@link #stop}. */
    void assertThatEveryPictureIsThere() throws IOException, InterruptedException {
        List<InetSocketAddress> pods = endpoints.get();
        for (int i = 0; i < added.size(); i++) {
            HttpResponse<byte[]> served =
                    site.get(pods.get(i % pods.size()), added.get(i).path());
            assertThat(Arrays.equals(served.body(), added.get(i).content()))
                    .as("%s has its bytes", served)
                    .isTrue();
        }
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
