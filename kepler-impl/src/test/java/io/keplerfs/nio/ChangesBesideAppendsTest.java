package io.keplerfs.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.google.common.reflect.Reflection;
import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.PutOptions;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Appends and changes notes through remote clients, and through a bucket that an application has written. */
class ChangesBesideAppendsTest {
    @RegisterExtension
    static final Instances INSTANCES = new Instances();

    /** Passes only the abstract methods on. */
    private static Bucket ofApplication(Bucket real) {
        return Reflection.newProxy(
                Bucket.class,
                (self, method, arguments) -> method.isDefault()
                        ? InvocationHandler.invokeDefault(self, method, arguments)
                        : method.invoke(real, arguments));
    }

    @ParameterizedTest
    @EnumSource
    void theAppendOfAnApplicationsBucketCompletesAMove(Instances.Setup setup) throws IOException {
        Path root = INSTANCES.begin(setup);
        Bucket bucket = INSTANCES.bucket;
        FileInfo log = bucket.put("log", "old;".getBytes(UTF_8));
        VersionId id = VersionId.notBefore(log.modifiedAt().toEpochMilli(), 1);
        bucket.versions()
                .replaceNotes(
                        log,
                        new MoveClaim(true, "log", log.version(), "log.1", VersionId.NONE, id).addTo(log.notes()),
                        false);

        ofApplication(bucket).append("log", "new;".getBytes(UTF_8));

        assertThat(Files.readString(root.resolve("log"))).isEqualTo("new;");
        assertThat(Files.readString(root.resolve("log.1"))).isEqualTo("old;");
    }

    @ParameterizedTest
    @EnumSource
    void notesReachTheVersionOfAnAppendThatCameBetween(Instances.Setup setup) throws IOException {
        INSTANCES.begin(setup);

        // A remote client names the first version of a file by its version id.
        int attempts = InnerBucket.require(INSTANCES.bucket).isEmbedded() ? 1 : 2;
        assertThat(attemptsBesideAnAppend(INSTANCES.bucket, "a")).isEqualTo(attempts);
        assertThat(attemptsBesideAnAppend(ofApplication(INSTANCES.bucket), "b")).isEqualTo(attempts);
    }

    @ParameterizedTest
    @EnumSource
    void aReplacementDoesNotGetTheVerdictOnTheOldContent(Instances.Setup setup) throws IOException {
        INSTANCES.begin(setup);
        Bucket bucket = INSTANCES.bucket;
        bucket.put("cv", new byte[1]);
        AtomicInteger attempts = new AtomicInteger();

        bucket.annotate("cv", Optional.empty(), notes -> {
            if (attempts.incrementAndGet() > 1) {
                return notes.with("scan", "rejected");
            }
            assertThatCode(() -> bucket.put("cv", new byte[2])).doesNotThrowAnyException();
            return notes.with("scan", "clean");
        });

        assertThat(bucket.find("cv").orElseThrow().notes().pairs()).containsEntry("scan", "rejected");
    }

    private static void append() {
        assertThatCode(() -> INSTANCES.bucket.append(
                        "log", new byte[1], PutOptions.defaults().withTimeout(Duration.ofSeconds(2))))
                .doesNotThrowAnyException();
    }

    @ParameterizedTest
    @EnumSource
    void aFunctionThatEachAppendOvertakesRunsOnce(Instances.Setup setup) throws IOException {
        INSTANCES.begin(setup);
        append();
        append();
        AtomicInteger attempts = new AtomicInteger();

        INSTANCES.bucket.annotate("log", Optional.empty(), notes -> {
            assertThat(attempts.incrementAndGet()).isOne();
            assertThat(notes.pairs()).isEmpty();
            append();
            return notes.with("ticket", "4711");
        });

        assertThat(INSTANCES.bucket.find("log").orElseThrow().notes().pairs()).isEqualTo(Map.of("ticket", "4711"));
        assertThat(INSTANCES.bucket.get("log")).hasSize(3);
    }

    @ParameterizedTest
    @EnumSource
    void aReplacementOfABusyLogDoesNotGetTheVerdictOnTheOldContent(Instances.Setup setup) throws IOException {
        INSTANCES.begin(setup);
        append();
        append();
        AtomicInteger attempts = new AtomicInteger();

        INSTANCES.bucket.annotate("log", Optional.empty(), notes -> {
            if (attempts.incrementAndGet() > 1) {
                return notes.with("scan", "rejected");
            }
            assertThatCode(() -> INSTANCES.bucket.put("log", new byte[9])).doesNotThrowAnyException();
            append();
            return notes.with("scan", "clean");
        });

        assertThat(INSTANCES.bucket.find("log").orElseThrow().notes().pairs()).isEqualTo(Map.of("scan", "rejected"));
    }

    private static int attemptsBesideAnAppend(Bucket bucket, String key) throws IOException {
        bucket.put(key, new byte[1]);
        AtomicInteger attempts = new AtomicInteger();
        bucket.annotate(key, Optional.empty(), notes -> {
            if (attempts.incrementAndGet() == 1) {
                assertThatCode(() -> INSTANCES.bucket.append(key, new byte[1])).doesNotThrowAnyException();
            }
            return notes.with("colour", "red");
        });
        assertThat(bucket.find(key).orElseThrow().notes().pairs()).containsEntry("colour", "red");
        assertThat(bucket.get(key)).hasSize(2);
        return attempts.get();
    }
}
