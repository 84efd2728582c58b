package io.keplerfs.base.encryption;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Each letter is a key, and a word is a member. Before it, {@code ?} marks an unreachable one, and {@code 0} one without data.
 */
class KeyAgreementTest {
    private static KeyFingerprints keys(String word) {
        List<String> keys = word.chars()
                .filter(Character::isLetter)
                .mapToObj(Character::toString)
                .toList();
        return new KeyFingerprints(keys.isEmpty() ? Map.of() : Map.of("default", keys));
    }

    private static KeyAgreement agreement(String own, String members, String inUse) {
        return new KeyAgreement(
                keys(own),
                !own.contains("0"),
                Arrays.stream(members.split(" "))
                        .map(word -> new KeyAgreement.Member(
                                word, keys(word), List.of(), !word.contains("0"), !word.contains("?")))
                        .toList(),
                Set.of(inUse));
    }

    @ParameterizedTest
    @CsvSource({
        "BA, AB AB, A, B",
        "BA, BA A, A, A",
        "BA, BA ?A, A, A",
        "BA, BA A, B, B",
        "BA, A A, B, -",
        "A, B, A, -",
        "A, ?B, A, A",
        "A, ?B, -, -",
        "A, A B, -, -",
        "A, A ?B, -, A",
        "A, ?B ?B, A, -",
        "A, 0- 0- 0B, A, A",
        "A, 0B, -, -",
        "0B, A 0B 0B, B, -",
        "BA, A A, A, A",
        "B, A A, -, -",
        "A, -, A, -"
    })
    void aNodeWrapsWithAKeyThatTheOthersHave(String own, String members, String inUse, String chosen) {
        assertThat(agreement(own, members, inUse).choose("default").orElse("-")).isEqualTo(chosen);
    }

    @ParameterizedTest
    @CsvSource({
        "- -, -, true",
        "A, -, false",
        "?A, unprotected, false",
        "- A, -, false",
        "- A, unprotected, true",
        "A A, unprotected, false"
    })
    void aDataKeyIsUnprotectedOnlyWhereThatIsTheRule(String members, String inUse, boolean isAllowed) {
        assertThat(agreement("-", members, inUse).allows("", KeyAgreement.UNPROTECTED))
                .isEqualTo(isAllowed);
    }
}
