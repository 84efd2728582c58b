package io.keplerfs.base.policy;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class WildcardTest {
    private static boolean matches(String pattern, String text) {
        return Wildcard.of(pattern).matches(text, new Evaluation(Optional.empty()));
    }

    private static List<String> wordsOf(String letters, int maxLength) {
        List<String> words = new ArrayList<>(List.of(""));
        for (int next = 0; words.get(next).length() < maxLength; next++) {
            for (char letter : letters.toCharArray()) {
                words.add(words.get(next) + letter);
            }
        }
        return words;
    }

    @Test
    void everyShortPatternMatchesWhatItsRegularExpressionMatches() {
        List<String> texts = wordsOf("ab", 6);
        for (String pattern : wordsOf("ab*?", 5)) {
            Pattern model = Pattern.compile(pattern.replace('?', '.').replace("*", ".*"));

            assertThat(texts.stream().filter(text -> matches(pattern, text)).toList())
                    .as(pattern)
                    .isEqualTo(texts.stream().filter(model.asMatchPredicate()).toList());
        }
    }

    /** A regular expression would not end in the life of the machine. */
    @Test
    void manyStarsComeToAnEnd() {
        assertThat(matches("*a".repeat(200) + "*b", "a".repeat(1024))).isFalse();
    }

    @Test
    void aQuestionMarkTakesAWholeCharacter() {
        assertThat(matches("a?b", "a😀b")).isTrue();
        assertThat(matches("a??b", "a😀b")).isFalse();
    }

    @Test
    void theNameOfTheUserIsNoPattern() {
        Wildcard home = Wildcard.of("home/${aws:username}/*");

        assertThat(home.matches("home/ann/a", new Evaluation(Optional.of("ann"))))
                .isTrue();
        assertThat(home.matches("home/ann/a", new Evaluation(Optional.of("*")))).isFalse();
        assertThat(home.matches("home//a", new Evaluation(Optional.empty()))).isFalse();
    }

    @Test
    void anEscapedStarIsAStar() {
        assertThat(matches("a${*}${?}${$}", "a*?$")).isTrue();
        assertThat(matches("a${*}", "ab")).isFalse();
    }
}
