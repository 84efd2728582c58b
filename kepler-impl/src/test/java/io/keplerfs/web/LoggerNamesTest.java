package io.keplerfs.web;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Field;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.Logger;

class LoggerNamesTest {
    @ParameterizedTest
    @ValueSource(
            classes = {
                BodyWriter.class,
                HttpConnection.class,
                HttpsHandler.class,
                WebExchange.class,
                WebServer.class,
                WorkerPool.class
            })
    void theLoggersOfConnectionsHaveTheirReleasedNames(Class<?> type) throws ReflectiveOperationException {
        Field log = type.getDeclaredField("log");
        log.setAccessible(true);

        assertThat(((Logger) log.get(null)).getName()).isEqualTo("io.keplerfs.web." + type.getSimpleName());
    }
}
