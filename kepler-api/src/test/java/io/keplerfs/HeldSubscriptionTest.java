package io.keplerfs;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.inner.FeedSubscription;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.OldReleases;
import io.keplerfs.inner.OwnHandle;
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
        InvocationHandler node = (proxy, method, given) -> {
            if (method.isDefault()) {
                return InvocationHandler.invokeDefault(proxy, method, given);
            } else if (method.getName().equals("name")) {
                return "held";
            }
            Call call = new Call((FeedQuery) given[0], new CompletableFuture<>());
            calls.add(call);
            return call.page();
        };
        Bucket bucket = (Bucket) OwnHandle.proxy(node, InnerBucket.class);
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

    private CompletableFuture<ChangePage> expect(String text) throws InterruptedException {
        Call call = Objects.requireNonNull(calls.poll(30, SECONDS), "no call has come");
        assertThat(OldReleases.asCursor(call.query())).isEqualTo(Optional.of(text));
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
        CompletableFuture<ChangePage> held = expect("wait.only.YQ.C1");
        only("a", "b");

        expect("wait.only.YQ.only.Yg.C1").complete(pageWith("b1", "C2"));
        assertThat(held).isCancelled();
        assertThat(received.poll(30, SECONDS)).isEqualTo("b1");
        assertThat(expect("wait.only.YQ.only.Yg.C2")).isNotDone();
        assertThat(subscription.join().cursor()).contains("C2");
    }

    @Test
    void aPageThatEndsAsANewPrefixComesDoesNotMoveTheCursor() throws InterruptedException {
        CompletableFuture<ChangePage> held = expect("wait.only.YQ.C1");
        synchronized (subscription.join()) { // so the thread of the feed has its page, and cannot go on
            held.complete(pageWith("a1", "C2"));
            only("a", "b");
        }

        expect("wait.only.YQ.only.Yg.C1").complete(pageWith("b1", "C3"));
        assertThat(received.poll(30, SECONDS)).isEqualTo("b1");
    }

    @Test
    void aPrefixThatTheHeldCallCoversLetsItGoOn() throws InterruptedException {
        CompletableFuture<ChangePage> held = expect("wait.only.YQ.C1");
        only("ab");
        held.complete(pageWith("ab1", "C2"));

        assertThat(expect("wait.only.YWI.C2")).isNotDone();
    }

    @Test
    void endlessNewPrefixesDoNotStarveTheFeed() throws InterruptedException {
        for (String encoded : List.of("YQ b", "Yg c", "Yw d")) {
            assertThat(expect("wait.only." + encoded.substring(0, 2) + ".C1")).isNotDone();
            only(encoded.substring(3));
        }
        CompletableFuture<ChangePage> ofAllKeys = expect("C1");
        only("e");
        ofAllKeys.complete(pageWith("e1", "C2"));

        assertThat(received.poll(30, SECONDS)).isEqualTo("e1");
    }

    @Test
    void cancellingEndsTheHeldCallWithoutAnError() throws InterruptedException {
        CompletableFuture<ChangePage> held = expect("wait.only.YQ.C1");
        subscription.join().cancel();

        await().until(held::isCancelled);
        await().until(() -> Thread.getAllStackTraces().keySet().stream()
                .noneMatch(thread -> thread.getName().equals("kepler-changes-held")));
        assertThat(received).isEmpty();
    }

    @Test
    void aWrongCursorEndsTheFeed() throws InterruptedException {
        expect("wait.only.YQ.C1").completeExceptionally(new InvalidRequestException("this is no cursor"));

        assertThat(received.poll(30, SECONDS)).isInstanceOf(InvalidRequestException.class);
    }
}
