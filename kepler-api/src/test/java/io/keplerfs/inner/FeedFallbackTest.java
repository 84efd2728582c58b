package io.keplerfs.inner;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.ChangePage;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.UnavailableException;
import io.keplerfs.work.FeedQuery;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class FeedFallbackTest {
    private static final FeedQuery TYPED = new FeedQuery(Optional.of("C1"), List.of("a"), true);
    private static final FeedQuery IN_CURSOR = FeedQuery.plain(Optional.of("wait.only.YQ.C1"));
    private static final FeedQuery ALONE = FeedQuery.plain(Optional.of("C1"));
    private static final ChangePage PAGE = new ChangePage(List.of(), "C2", false, Optional.empty());

    private final OldReleases.FeedFallback feed = new OldReleases.FeedFallback();
    private final List<FeedQuery> sent = new ArrayList<>();

    private CompletableFuture<ChangePage> ask(CompletableFuture<ChangePage> answer, FeedQuery... understood) {
        sent.clear();
        return feed.ask(TYPED, query -> {
            sent.add(query);
            return List.of(understood).contains(query) ? answer : failedFuture(new InvalidRequestException("unknown"));
        });
    }

    @Test
    void anOldNodeGetsTheNewestFormThatItUnderstandsAndIsAskedAgainLater() {
        assertThat(ask(completedFuture(PAGE), IN_CURSOR, ALONE)).isCompletedWithValue(PAGE);
        assertThat(sent).containsExactly(TYPED, IN_CURSOR);
        assertThat(ask(completedFuture(PAGE), ALONE)).isCompletedWithValue(PAGE);
        assertThat(sent).containsExactly(IN_CURSOR, ALONE);

        for (int page = 1; page <= 121; page++) {
            assertThat(ask(completedFuture(PAGE), TYPED, ALONE)).isCompletedWithValue(PAGE);
            assertThat(sent).containsExactly(page <= 120 ? ALONE : TYPED);
        }
    }

    @Test
    void neitherAWrongCursorNorAnOutageMakesANodeOld() {
        assertThat(ask(completedFuture(PAGE)).handle((page, failure) -> failure).join())
                .isInstanceOf(InvalidRequestException.class);

        assertThat(ask(failedFuture(new UnavailableException("down")), TYPED)).isCompletedExceptionally();
        assertThat(sent).containsExactly(TYPED);
    }

    @Test
    void cancellingEndsTheCallThatAnOldNodeHolds() {
        CompletableFuture<ChangePage> held = new CompletableFuture<>();
        ask(held, IN_CURSOR).cancel(false);

        assertThat(held).isCancelled();
    }
}
