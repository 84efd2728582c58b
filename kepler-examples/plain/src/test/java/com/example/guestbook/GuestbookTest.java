package com.example.guestbook;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.keplerfs.Bucket;
import io.keplerfs.UnavailableException;
import io.keplerfs.junit.KeplerBucket;
import io.keplerfs.junit.KeplerTest;
import io.keplerfs.junit.KeplerTestCluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

/** Each test gets three healthy nodes in memory, and an empty bucket. */
@KeplerTest(nodes = 3)
class GuestbookTest {
    @KeplerBucket
    Bucket bucket;

    @Test
    void guestsWhoSignAtTheSameTimeAreAllInTheBook(KeplerTestCluster cluster) throws Exception {
        List<String> guests = List.of("Ada", "Bob", "Eve");
        List<FutureTask<Void>> signings = new ArrayList<>();
        for (String guest : guests) {
            Guestbook book =
                    new Guestbook(cluster.node(guests.indexOf(guest)).cluster().bucket(bucket.name()));
            signings.add(new FutureTask<>(() -> {
                book.sign(guest);
                return null;
            }));
        }

        signings.forEach(signing -> new Thread(signing).start());
        for (FutureTask<Void> signing : signings) {
            signing.get();
        }

        assertEquals(guests, new Guestbook(bucket).entries().stream().sorted().toList());
    }

    @Test
    void anEntryWhoseAnswerIsLostIsInTheBookOnce(KeplerTestCluster cluster) throws IOException {
        Guestbook book = new Guestbook(bucket);

        cluster.loseNextAnswer();
        book.sign("Ada");

        assertEquals(List.of("Ada"), book.entries());
    }

    @Test
    void theBookStaysOpenWhileOneInstanceIsDown(KeplerTestCluster cluster) throws IOException {
        Guestbook book = new Guestbook(bucket);
        book.sign("Ada");

        cluster.stop(0);
        book.sign("Bob");

        assertEquals(List.of("Ada", "Bob"), book.entries());
    }

    @Test
    void anInstanceThatIsCutOffTakesNoEntry(KeplerTestCluster cluster) throws IOException {
        Guestbook cutOff = new Guestbook(cluster.node(2).cluster().bucket(bucket.name()));

        cluster.isolate(2);

        assertThrows(UnavailableException.class, () -> cutOff.sign("Eve"));
        assertEquals(List.of(), new Guestbook(bucket).entries());
    }
}
