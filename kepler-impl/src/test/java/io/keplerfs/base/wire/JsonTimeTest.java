package io.keplerfs.base.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.time.format.DateTimeParseException;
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

    @ParameterizedTest
    @ValueSource(
            strings = {
                "2024-02-29T07:08:09.012Z",
                "0000-01-01T00:00:00.000Z",
                "2016-12-31T23:59:60.000Z",
                "2024-01-01T24:00:00.000Z",
                "2024-01-01T10:20:30Z",
                "+10000-01-01T10:20:30.405Z"
            })
    void aTimeIsReadAsTheJdkReadsIt(String time) {
        assertThat(JsonTime.parse(time)).isEqualTo(Instant.parse(time));
    }

    @ParameterizedTest
    @ValueSource(strings = {"2023-02-29T07:08:09.010Z", "2024-+2-29T07:08:09.010Z", "2024-02-29 07:08:09.010Z", ""})
    void whatIsNoTimeIsRefused(String text) {
        assertThatThrownBy(() -> JsonTime.parse(text)).isInstanceOf(DateTimeParseException.class);
    }
}
