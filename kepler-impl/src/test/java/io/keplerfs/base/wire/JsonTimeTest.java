package io.keplerfs.base.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JsonTimeTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "1970-01-01T00:00:00.000Z",
                "1969-12-31T23:59:59.999Z",
                "2024-02-29T07:08:09.010Z",
                "+10000-01-01T10:20:30.405Z"
            })
    void aTimeHasThreeDecimals(String time) {
        assertThat(JsonTime.format(Instant.parse(time))).isEqualTo(time);
    }
}
