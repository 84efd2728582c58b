package io.keplerfs.work;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FeedQueryTest {
    @Test
    void theEncodedPrefixesKeepEveryCharacter() {
        for (List<String> prefixes : List.of(FeedQuery.ALL, List.of("a.b/", "a,b", "ü ?&\n😀"))) {
            FeedQuery query = new FeedQuery(Optional.of("C"), prefixes, true);
            assertThat(FeedQuery.decode(query.cursor(), query.encodedPrefixes(), true))
                    .isEqualTo(query);
        }
    }

    @Test
    void wrongOrTooManyPrefixesAreRefused() {
        for (List<String> wrong : List.of(List.of("§"), Collections.nCopies(65, "YQ"), List.of("YWFh".repeat(700)))) {
            assertThatThrownBy(() -> FeedQuery.decode(Optional.empty(), wrong, false))
                    .isInstanceOf(IllegalArgumentException.class);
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
