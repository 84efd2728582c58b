package io.keplerfs.backup.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.InvalidRequestException;
import io.keplerfs.follow.targets.AnswerHeaders;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PlainHeadersTest {
    private static AnswerHeaders withLostByte(String name) {
        return new AnswerHeaders(Map.of(name, List.of("gr\u00ef\u00bf\u00bdn")));
    }

    @Test
    void aValueWithALostByteIsNeverStored() throws IOException {
        for (String name : List.of("x-amz-meta-colour", "content-disposition", "content-type")) {
            assertThatThrownBy(() -> PlainHeaders.describe(withLostByte(name)))
                    .isInstanceOf(InvalidRequestException.class)
                    .hasMessageContainingAll(name, "UTF-8");
        }
        assertThat(PlainHeaders.describe(withLostByte("server")).metadata()).isEmpty();
    }
}
