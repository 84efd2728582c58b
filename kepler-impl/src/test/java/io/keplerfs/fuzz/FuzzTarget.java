package io.keplerfs.fuzz;

import com.sun.management.ThreadMXBean;
import io.keplerfs.backend.disk.CompressedChunkFuzz;
import io.keplerfs.backend.disk.log.LogFuzz;
import io.keplerfs.backend.tcp.FrameFuzz;
import io.keplerfs.backup.mirror.BackupFuzz;
import io.keplerfs.backup.s3.AnswerFuzz;
import io.keplerfs.base.net.PemFuzz;
import io.keplerfs.base.policy.PolicyFuzz;
import io.keplerfs.base.wire.JsonFuzz;
import io.keplerfs.files.format.InlineFuzz;
import io.keplerfs.gateway.http.call.HeaderFuzz;
import io.keplerfs.gateway.s3.browser.FormFuzz;
import io.keplerfs.gateway.s3.protocol.XmlFuzz;
import io.keplerfs.gateway.s3.signature.ChunkedFuzz;
import io.keplerfs.gateway.s3.signature.SignatureFuzz;
import io.keplerfs.nio.protocol.MoveClaimFuzz;
import io.keplerfs.profile.ProfileFuzz;
import io.keplerfs.sim.plans.WireFuzz;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The parsers under test. Each check throws if its parser fails in another way than by its declared refusal. */
public enum FuzzTarget {
    // Method references would load the classes of all targets, and Jazzer would instrument them at each start.
    XML(() -> XmlFuzz.seeds(), input -> XmlFuzz.check(input)),
    POLICY(() -> PolicyFuzz.seeds(), input -> PolicyFuzz.check(input)),
    FORM(() -> FormFuzz.seeds(), input -> FormFuzz.check(input)),
    CHUNKED(() -> ChunkedFuzz.seeds(), input -> ChunkedFuzz.check(input)),
    INLINE(() -> InlineFuzz.seeds(), input -> InlineFuzz.check(input)),
    COMPRESSED(() -> CompressedChunkFuzz.seeds(), input -> CompressedChunkFuzz.check(input)),
    WIRE(() -> WireFuzz.seeds(), input -> WireFuzz.check(input)),
    LOG(() -> LogFuzz.seeds(), input -> LogFuzz.check(input)),
    FRAMES(() -> FrameFuzz.seeds(), input -> FrameFuzz.check(input)),
    HEADERS(() -> HeaderFuzz.seeds(), input -> HeaderFuzz.check(input)),
    SIGNATURE(() -> SignatureFuzz.seeds(), input -> SignatureFuzz.check(input)),
    JSON(() -> JsonFuzz.seeds(), input -> JsonFuzz.check(input)),
    ANSWERS(() -> AnswerFuzz.seeds(), input -> AnswerFuzz.check(input)),
    BACKUP(() -> BackupFuzz.seeds(), input -> BackupFuzz.check(input)),
    MOVES(() -> MoveClaimFuzz.seeds(), input -> MoveClaimFuzz.check(input)),
    PEM(() -> PemFuzz.seeds(), input -> PemFuzz.check(input)),
    PROFILES(() -> ProfileFuzz.seeds(), input -> ProfileFuzz.check(input));

    /** All that a check allocates counts, also its garbage. */
    private static final long FREE_BYTES = 2 << 20;

    /** Its hooks allocate for each step of a regular expression. */
    private static final long FREE_BYTES_UNDER_JAZZER = 16 << 20;

    private static final long BYTES_PER_INPUT_BYTE = 2000;

    /** Of the processor, so that a busy machine does not count. Most checks take less than a millisecond. */
    private static final Duration MOST_TIME = Duration.ofSeconds(5);

    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    // Both only call static methods.
    @SuppressWarnings("ImmutableEnumChecker")
    private final Supplier<List<byte[]>> seeds;

    @SuppressWarnings("ImmutableEnumChecker")
    private final Consumer<byte[]> check;

    FuzzTarget(Supplier<List<byte[]>> seeds, Consumer<byte[]> check) {
        this.seeds = seeds;
        this.check = check;
    }

    /** Jazzer calls this before its clock starts. The seeds load the classes, which would take most of a short run. */
    public static void fuzzerInitialize() throws IOException {
        try (DirectoryStream<Path> seeds =
                Files.newDirectoryStream(Path.of(System.getProperty("fuzz.corpus")), "seed-*")) {
            for (Path seed : seeds) {
                chosen().check.accept(Files.readAllBytes(seed));
            }
        }
    }

    /** Jazzer calls this. */
    public static void fuzzerTestOneInput(byte[] input) {
        chosen().run(input, FREE_BYTES_UNDER_JAZZER);
    }

    private static FuzzTarget chosen() {
        return valueOf(System.getProperty("fuzz.target"));
    }

    static FuzzTarget named(String word) {
        List<String> words = Stream.of(values()).map(FuzzTarget::word).toList();
        if (!words.contains(word)) {
            throw new IllegalArgumentException("'" + word + "' is no target. Choose from " + words);
        }
        return values()[words.indexOf(word)];
    }

    /** Valid inputs, from which the fuzzer starts. */
    List<byte[]> seeds() {
        return seeds.get();
    }

    String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** The folder with the inputs that have ever failed. */
    Path findings() {
        return Path.of("src/test/resources/fuzz", word());
    }

    void run(byte[] input) {
        run(input, FREE_BYTES);
    }

    private void run(byte[] input, long freeBytes) {
        long allowedBytes = freeBytes + BYTES_PER_INPUT_BYTE * input.length;
        if (costOf(input).exceeds(allowedBytes)) {
            Cost again = costOf(input); // a first run may load classes
            if (again.exceeds(allowedBytes)) {
                throw new AssertionError(input.length + " bytes of input have the " + again);
            }
        }
    }

    private record Cost(long allocatedBytes, Duration time) {
        boolean exceeds(long allowedBytes) {
            return allocatedBytes > allowedBytes || time.compareTo(MOST_TIME) > 0;
        }
    }

    private Cost costOf(byte[] input) {
        long bytes = THREADS.getCurrentThreadAllocatedBytes();
        long nanos = THREADS.getCurrentThreadCpuTime();
        check.accept(input);
        return new Cost(
                THREADS.getCurrentThreadAllocatedBytes() - bytes,
                Duration.ofNanos(THREADS.getCurrentThreadCpuTime() - nanos));
    }
}
