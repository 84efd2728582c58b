package io.keplerfs.files.usage;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.admin.BucketUsage;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UsageListingTest {
    @ParameterizedTest
    @CsvSource({"0, 10000, 0", "0, 10001, 1", "50000, 60000, 50000", "3, 20003, 10003"})
    void onlyALimitedNumberOfOwnKeysIsFree(long files, long ownKeys, long counted) {
        BucketUsage.Count ofUsers = new BucketUsage.Count(0, files, 0, 0, 0, Instant.EPOCH);
        assertThat(UsageListing.withOwnKeys(ofUsers, ownKeys).files()).isEqualTo(counted);
    }
}
