package io.keplerfs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

class ReleasedTest {
    @Test
    void theOrderOfNamesAndTheCommentsOfAListDoNotCount() {
        assertThat(Released.names("sample")).containsExactly("first", "second");
        Released.check("sample", List.of("second", "first", "second"));
    }

    @Test
    void aNameThatIsGoneFails() {
        assertThatThrownBy(() -> Released.check("sample", List.of("first")))
                .hasMessageEndingWith("never remove it:\nsecond\n");
    }

    @Test
    void aNewNameFailsWithTheLineToAdd() {
        assertThatThrownBy(() -> Released.check("sample", List.of("first", "second", "third")))
                .hasMessageEndingWith("Add these lines to src/test/resources/released/sample.txt:\nthird\n");
    }

    @Test
    void aListThatIsGoneFails() {
        assertThatThrownBy(() -> Released.check("absent", List.of())).hasMessageContaining("released/absent.txt");
    }
}
