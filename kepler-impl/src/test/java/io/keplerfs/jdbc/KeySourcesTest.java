package io.keplerfs.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Notes;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeySourcesTest {
    private static KeySources of(String queries) {
        return KeySources.of(List.of(queries.split(" & ")), "");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            SELECT t.a FROM pet t           | SELECT t.a, t.b FROM pet t                                          | true
            SELECT t.a FROM s."My pet" t    | SELECT t.b, NULL FROM cat t UNION ALL SELECT NULL, t.a FROM s."My pet" t | true
            SELECT a FROM pet               | SELECT t.a, t.b FROM pet t                                          | true
            SELECT a FROM pet WHERE b       | SELECT a FROM pet WHERE b & SELECT t.a FROM cat t                   | true
            SELECT a, b FROM pet            | SELECT a, c FROM pet                                                | false
            SELECT a FROM pet               | SELECT a FROM cat                                                   | false
            SELECT a FROM pet               | SELECT a FROM pet WHERE b                                           | false
            SELECT a FROM pet               | SELECT DISTINCT a, b FROM pet                                       | false
            SELECT a FROM pet               | SELECT a FROM pet UNION SELECT a FROM cat                           | false
            SELECT a FROM pet               | SELECT a FROM pet UNION ALL SELECT a FROM cat EXCEPT SELECT a FROM b | false
            SELECT a FROM pet               | SELECT a FROM cat -- UNION ALL SELECT a FROM pet                    | false
            SELECT a FROM ONLY pet          | SELECT a FROM ONLY cat                                              | false
            SELECT a FROM pet & SELECT a FROM pet | SELECT a, b FROM pet                                          | false
            """)
    void aQueryIncludesAnotherOnlyIfItReturnsAllItsKeys(String former, String later, boolean isIncluded) {
        assertThat(of(later).includes(KeySources.in(of(former).addTo(Notes.NONE))))
                .isEqualTo(isIncluded);
    }

    @Test
    void neitherAnotherRevisionNorUnknownSourcesAreIncluded() {
        KeySources revised = KeySources.of(List.of("SELECT a FROM pet"), "2");

        assertThat(revised.includes(of("SELECT a FROM pet"))).isFalse();
        assertThat(revised.includes(KeySources.in(Notes.NONE))).isFalse();
    }
}
