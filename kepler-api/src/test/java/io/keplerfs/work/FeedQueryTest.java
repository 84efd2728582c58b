package io.keplerfs.work;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.InvalidRequestException;
import io.keplerfs.inner.OldReleases;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FeedQueryTest {
    @Test
    void theTextKeepsEveryPart() throws InvalidRequestException {
        for (Optional<String> cursor :
                List.of(Optional.<String>empty(), Optional.of("AbC-_"), Optional.of("skip.AbC"))) {
            for (List<String> prefixes : List.of(FeedQuery.ALL, List.of("a.b/", "only.", "ü ?&\n😀"))) {
                for (boolean waits : List.of(true, false)) {
                    FeedQuery query = new FeedQuery(cursor, prefixes, waits);
                    assertThat(OldReleases.queryIn(OldReleases.asCursor(query))).isEqualTo(query);
                }
            }
        }
        assertThat(OldReleases.asCursor(new FeedQuery(Optional.of("C"), List.of("in/"), true)))
                .contains("wait.only.aW4v.C");
    }

    @Test
    void anEmptyTextStaysAWrongCursor() throws InvalidRequestException {
        assertThat(OldReleases.queryIn(OldReleases.asCursor(new FeedQuery(Optional.of(""), List.of("in/"), true)))
                        .cursor())
                .contains("");
    }

    @Test
    void wrongOrTooManyPrefixesAreRefused() {
        for (String wrong : List.of("only.§.C", "only.YQ.".repeat(65), "only." + "YWFh".repeat(700) + ".")) {
            assertThatThrownBy(() -> OldReleases.queryIn(Optional.of(wrong)))
                    .isInstanceOf(InvalidRequestException.class);
        }
    }

    @Test
    void aPrefixBelowAnotherIsLeftOut() {
        assertThat(FeedQuery.covering(List.of("a/b/", "ab/", "a/", "a/"))).containsExactly("a/", "ab/");
        assertThat(FeedQuery.covering(List.of("a/", ""))).isEqualTo(FeedQuery.ALL);
    }

    @Test
    void tooManyDirectoriesAreCoveredByWhatTheyShare() {
        List<String> inboxes = Stream.iterate(1000, i -> i + 1)
                .limit(1000)
                .map(i -> "tenants/" + i + "/inbox/")
                .toList();

        assertThat(FeedQuery.covering(inboxes)).allMatch(prefix -> prefix.startsWith("tenants/"));
    }

    @Test
    void anyPrefixesStillMatchTheirKeysWhenTheOwnersHaveReadThem() {
        Random random = new Random(1);
        List<String> letters = List.of("a", "/", "ü", "😀", "😁");
        for (int round = 0; round < 100; round++) {
            int length = 1 + random.nextInt(200);
            List<String> keys = Stream.generate(() -> String.join(
                            "",
                            random.ints(length, 0, letters.size())
                                    .mapToObj(letters::get)
                                    .toList()))
                    .limit(1 + random.nextInt(100))
                    .toList();
            // A prefix may end within a surrogate pair.
            List<String> wanted = keys.stream()
                    .map(key -> key.substring(0, 1 + random.nextInt(key.length())))
                    .toList();

            FeedQuery sent = new FeedQuery(Optional.empty(), FeedQuery.covering(wanted), true);
            List<String> read = FeedQuery.decode(sent.cursor(), sent.encodedPrefixes(), true)
                    .prefixes();

            assertThat(keys).allMatch(key -> FeedQuery.matches(read, key));
        }
    }
}
