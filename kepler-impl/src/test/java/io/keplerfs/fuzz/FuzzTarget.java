package io.keplerfs.fuzz;

import com.sun.management.ThreadMXBean;
import io.keplerfs.backend.disk.CompressedChunkFuzz;
import io.keplerfs.base.policy.PolicyFuzz;
import io.keplerfs.files.format.InlineFuzz;
import io.keplerfs.gateway.s3.browser.FormFuzz;
import io.keplerfs.gateway.s3.protocol.XmlFuzz;
import io.keplerfs.gateway.s3.signature.ChunkedFuzz;
import io.keplerfs.sim.whole.WireFuzz;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The parsers under test. Each check throws if its parser fails in another way than by its declared refusal. */
public enum FuzzTarget {
    XML(XmlFuzz::seeds, XmlFuzz::check),
    POLICY(PolicyFuzz::seeds, PolicyFuzz::check),
    FORM(FormFuzz::seeds, FormFuzz::check),
    CHUNKED(ChunkedFuzz::seeds, ChunkedFuzz::check),
    INLINE(InlineFuzz::seeds, InlineFuzz::check),
    COMPRESSED(CompressedChunkFuzz::seeds, CompressedChunkFuzz::check),
    WIRE(WireFuzz::seeds, WireFuzz::check);

    /** All that a check allocates counts, also its garbage. */
    private static final long FREE_BYTES = 2 << 20;

    /** Its hooks allocate for each step of a regular expression. */
    private static final long FREE_BYTES_UNDER_JAZZER = 16 << 20;

    private static final long BYTES_PER_INPUT_BYTE = 2000;
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    // Both are references to static methods.
    @SuppressWarnings("ImmutableEnumChecker")
    private final Supplier<List<byte[]>> seeds;

    @SuppressWarnings("ImmutableEnumChecker")
    private final Consumer<byte[]> check;

    FuzzTarget(Supplier<List<byte[]>> seeds, Consumer<byte[]> check) {
        this.seeds = seeds;
        this.check = check;
    }

    /** Jazzer calls this. */
    public static void fuzzerTestOneInput(byte[] input) {
        valueOf(System.getProperty("fuzz.target")).run(input, FREE_BYTES_UNDER_JAZZER);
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
        long allowed = freeBytes + BYTES_PER_INPUT_BYTE * input.length;
        if (allocatedBy(input) > allowed) {
            long again = allocatedBy(input); // a first run may load classes
            if (again > allowed) {
                throw new AssertionError(input.length + " bytes of input allocate " + again + " bytes");
            }
        }
    }

    private long allocatedBy(byte[] input) {
        long before = THREADS.getCurrentThreadAllocatedBytes();
        check.accept(input);
        return THREADS.getCurrentThreadAllocatedBytes() - before;
    }
}
