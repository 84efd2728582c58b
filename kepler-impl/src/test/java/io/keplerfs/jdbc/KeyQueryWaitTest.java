package io.keplerfs.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import java.sql.DriverManager;
import java.time.Duration;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

class KeyQueryWaitTest {
    @Test
    void joinedQueriesTellHowLongAllHaveWaitedForConnections() throws Exception {
        DataSource busy = mock();
        when(busy.getConnection()).then(call -> {
            Thread.sleep(30);
            return DriverManager.getConnection("jdbc:h2:mem:");
        });
        JoinedKeys both = new JoinedKeys(new KeyQuery(busy, "SELECT 'a'"), new KeyQuery(busy, "SELECT 'b'"));

        both.forEach(key -> {});

        assertThat(both.lastWait()).isGreaterThan(Duration.ofMillis(50));
    }
}
