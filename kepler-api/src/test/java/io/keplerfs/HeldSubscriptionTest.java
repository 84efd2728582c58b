package io.keplerfs;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.inner.FeedSubscription;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.OwnProxy;
import io.keplerfs.values.VersionId;
import io.keplerfs.work.FeedQuery;
import java.lang.reflect.InvocationHandler;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The test takes the place of the node, and holds each page of a subscription until it answers. */
class HeldSubscriptionTest {
    private final BlockingQueue<Call> calls = new LinkedBlockingQueue<>();
    private final BlockingQueue<Object> received = new LinkedBlockingQueue<>();
    private final CompletableFuture<FeedSubscription> subscription = new CompletableFuture<>();

    private record Call(FeedQuery query, CompletableFuture<ChangePage> page) {}

    @BeforeEach
    void subscribe() {
        OwnProxy node = (proxy, method, given) -> {
            if (method.isDefault()) {
                return InvocationHandler.invokeDefault(proxy, method, given);
            } else if (method.getName().equals("name")) {
                return "held";
            }
            Call call = new Call((FeedQuery) given[0], new CompletableFuture<>());
            calls.add(call);
            return call.page();
        };
        Bucket bucket = (Bucket) OwnProxy.of(node, InnerBucket.class);
        bucket.changes(Optional.of("C1")).subscribe(new Flow.Subscriber<Change>() {
            @Override
            public void onSubscribe(Flow.Subscription given) {
                subscription.complete((FeedSubscription) given);
                only("a");
                given.request(Long.MAX_VALUE);
            }

            @Override
            public void onNext(Change change) {
                received.add(Thread.currentThread().isInterrupted() ? "an interrupt" : change.key());
            }

            @Override
            public void onError(Throwable failure) {
                received.add(failure);
            }

            @Override
            public void onComplete() {}
        });
    }

    @AfterEach
    void cancel() {
        subscription.join().cancel();
    }

    private void only(String... prefixes) {
        subscription.join().only(List.of(prefixes));
    }

    private CompletableFuture<ChangePage> expect(String cursor, String... prefixes) throws InterruptedException {
        Call call = Objects.requireNonNull(calls.poll(30, SECONDS), "no call has come");
        assertThat(call.query())
                .isEqualTo(
                        prefixes.length == 0
                                ? FeedQuery.plain(Optional.of(cursor))
                                : new FeedQuery(Optional.of(cursor), List.of(prefixes), true));
        return call.page();
    }

    private static ChangePage pageWith(String key, String cursor) {
        return new ChangePage(
                List.of(new Change(key, VersionId.notBefore(1, 1), false, cursor, Optional.empty(), false)),
                cursor,
                true,
                Optional.empty());
    }

    @Test
    void aNewPrefixEndsTheHeldCallAndTheFeedAsksAgainFromTheSameCursor() throws InterruptedException {
        CompletableFuture<ChangePage> held = expect("C1", "a");
        only("a", "b");

        expect("C1", "a", "b").complete(pageWith("b1", "C2"));
        assertThat(held).isCancelled();
        assertThat(received.poll(30, SECONDS)).isEqualTo("b1");
        assertThat(expect("C2", "a", "b")).isNotDone();
        assertThat(subscription.join().cursor()).contains("C2");
    }

    @Test
    void aPageThatEndsAsANewPrefixComesDoesNotMoveTheCursor() throws InterruptedException {
        CompletableFuture<ChangePage> held = expect("C1", "a");
        synchronized (subscription.join()) { // so the thread of the feed has its page, and cannot go on
            held.complete(pageWith("a1", "C2"));
            only("a", "b");
        }

        expect("C1", "a", "b").complete(pageWith("b1", "C3"));
        assertThat(received.poll(30, SECONDS)).isEqualTo("b1");
    }

    @Test
    void aPrefixThatTheHeldCallCoversLetsItGoOn() throws InterruptedException {
        CompletableFuture<ChangePage> held = expect("C1", "a");
        only("ab");
        held.complete(pageWith("ab1", "C2"));

        assertThat(expect("C2", "ab")).isNotDone();
    }

    @Test
    void endlessNewPrefixesDoNotStarveTheFeed() throws InterruptedException {
        for (String step : List.of("ab", "bc", "cd")) {
            assertThat(expect("C1", step.substring(0, 1))).isNotDone();
            only(step.substring(1));
        }
        CompletableFuture<ChangePage> ofAllKeys = expect("C1");
        only("e");
        ofAllKeys.complete(pageWith("e1", "C2"));

        assertThat(received.poll(30, SECONDS)).isEqualTo("e1");
    }

    @Test
    void cancellingEndsTheHeldCallWithoutAnError() throws InterruptedException {
        CompletableFuture<ChangePage> held = expect("C1", "a");
        subscription.join().cancel();

        await().until(held::isCancelled);
        await().until(() -> Thread.getAllStackTraces().keySet().stream()
                .noneMatch(thread -> thread.getName().equals("kepler-changes-held")));
        assertThat(received).isEmpty();
    }

    @Test
    void aWrongCursorEndsTheFeed() throws InterruptedException {
        expect("C1", "a").completeExceptionally(new InvalidRequestException("this is no cursor"));

        assertThat(received.poll(30, SECONDS)).isInstanceOf(InvalidRequestException.class);
    }
}
