package io.keplerfs.follow.targets;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.base.Throwables;
import io.keplerfs.base.encryption.KeyFile;
import io.keplerfs.base.net.Authorities;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the errors of settings that take a path, and were given a secret. */
@DisabledOnOs(OS.WINDOWS)
class PastedSecretsTest {
    private static final String SECRET = "q7hunter2x";

    static Stream<String> pasted() {
        return Stream.of(
                "kfs_app_" + SECRET,
                "/beside/the/profiles/kfs_app_" + SECRET,
                "-----BEGIN PRIVATE KEY-----\n" + SECRET + "\n-----END PRIVATE KEY-----",
                "{\"secret\": \"" + SECRET.repeat(40) + "\"}",
                "/a+" + SECRET.repeat(4) + "=",
                SECRET.repeat(2) + "/" + SECRET.repeat(2));
    }

    @ParameterizedTest
    @MethodSource("pasted")
    void neitherAnErrorNorItsCauseRepeatsASecret(String pasted) {
        assertThat(errorsOf(Path.of(pasted)).map(Throwables::getStackTraceAsString))
                .allSatisfy(trace -> assertThat(trace).doesNotContain(SECRET).contains("the path of"));
    }

    @Test
    void anErrorNamesAMissingFile() {
        String missing = "/no/such/directory/of/secrets/kepler-authority";

        assertThat(errorsOf(Path.of(missing)))
                .allSatisfy(error -> assertThat(error).hasMessageContaining(missing));
    }

    private static Stream<Throwable> errorsOf(Path file) {
        return Stream.of(
                catchThrowable(() -> Authorities.ofJvmAnd(file)),
                catchThrowable(() -> new KeyFile(file).keys()),
                catchThrowable(() -> TargetsFile.read(file)));
    }
}
