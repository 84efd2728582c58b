package io.keplerfs.client.events;

import static io.keplerfs.client.events.ClusterChangesTest.member;
import static io.keplerfs.client.events.ClusterChangesTest.status;
import static io.keplerfs.values.MemberState.ALIVE;
import static io.keplerfs.values.MemberState.DEAD;
import static io.keplerfs.values.MemberState.SUSPECT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.ClusterStatus;
import io.keplerfs.KeplerEvent;
import io.keplerfs.KeplerEvent.MemberChanged;
import io.keplerfs.Subscription;
import io.keplerfs.values.MemberState;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class EventPollerTest {
    private final List<Thread> threads = new CopyOnWriteArrayList<>();
    private final LinkedBlockingQueue<ClusterStatus> script = new LinkedBlockingQueue<>();
    private final AtomicInteger polls = new AtomicInteger();
    private final EventPoller poller = new EventPoller(this::nextStatus, Duration.ofMillis(1), this::thread);
    private final List<KeplerEvent> events = new CopyOnWriteArrayList<>();

    @AfterEach
    void close() {
        poller.close();
        await().until(() -> threads.stream().noneMatch(Thread::isAlive));
    }

    @Test
    void changesAfterTheFirstStatusArriveInOrder() {
        script.add(status(1, true, member(1, DEAD)));
        script.add(status(1, true, member(1, ALIVE)));
        script.add(status(1, true, member(1, SUSPECT)));
        script.add(status(1, true, member(1, ALIVE)));

        poller.add(events::add);

        await().until(() -> events.size() == 3);
        assertThat(events).extracting(event -> ((MemberChanged) event).now()).containsExactly(ALIVE, SUSPECT, ALIVE);
    }

    @Test
    void aListenerIsAddedWhenTheStateBeforeItsEventsIsKnown() {
        script.add(status(1, true, member(1, ALIVE)));

        poller.add(events::add);

        assertThat(script).isEmpty();
    }

    @Test
    void changesDuringATimeWithoutAGatewayAreReported() {
        script.add(status(1, true, member(1, ALIVE)));
        poller.add(events::add);
        int before = polls.get();
        await().until(() -> polls.get() > before + 3); // all but the first fail, because the script is empty

        script.add(status(1, true, member(1, DEAD)));

        await().until(() -> events.size() == 1);
    }

    @Test
    void aListenerThatThrowsDoesNotAffectOthers() {
        poller.add(event -> {
            throw new IllegalStateException("planned failure");
        });
        poller.add(events::add);
        script.add(status(1, true, member(1, ALIVE)));
        script.add(status(1, true, member(1, DEAD)));
        script.add(status(1, true, member(1, ALIVE)));

        await().until(() -> events.size() == 2);
    }

    @Test
    void theThreadEndsWithTheLastListenerAndBeginsAgainWithTheNext() {
        Subscription one = poller.add(events::add);
        Subscription other = poller.add(events::add);
        one.close();
        one.close();
        assertThat(threads).hasSize(1).allMatch(Thread::isAlive);

        other.close();
        await().until(() -> !threads.get(0).isAlive());

        poller.add(events::add);
        assertThat(threads).hasSize(2);
    }

    @Test
    void aListenerMayEndItsOwnSubscription() {
        LinkedBlockingQueue<Subscription> own = new LinkedBlockingQueue<>();
        own.add(poller.add(event -> {
            events.add(event);
            own.remove().close();
        }));
        script.add(status(1, true, member(1, ALIVE)));
        for (MemberState state : List.of(DEAD, ALIVE, DEAD)) {
            script.add(status(1, true, member(1, state)));
        }

        await().until(() -> !threads.get(0).isAlive());
        assertThat(events).hasSize(1);
    }

    @Test
    void afterCloseTheClusterIsNotPolled() {
        poller.close();

        poller.add(events::add);

        assertThat(threads).isEmpty();
    }

    private ClusterStatus nextStatus() throws IOException {
        polls.incrementAndGet();
        try {
            ClusterStatus next = script.poll(5, TimeUnit.MILLISECONDS);
            if (next == null) {
                throw new IOException("no gateway answers");
            }
            return next;
        } catch (InterruptedException interrupted) {
            throw new IOException(interrupted);
        }
    }

    private Thread thread(Runnable task) {
        Thread thread = new Thread(task, "poller-" + threads.size());
        thread.setDaemon(true);
        threads.add(thread);
        return thread;
    }
}
