package io.keplerfs.nio;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Tells whether the source of {@code Files.copy(in, path)} has failed. Thread-safe.
 *
 * <p>The JDK closes the target in both cases, and a fragment looks like a complete file. But it closes the target at another instruction
 * after a failure. Two copies that store nothing show which one that is in this JVM. If they show no difference, every copy counts as
 * complete, and {@code OverwriteRule} still keeps a fragment from replacing a file that begins with it.
 */
final class StreamCopy {
    private static final ThreadLocal<OutputStream> TRIAL_TARGET = new ThreadLocal<>();

    private static volatile @Nullable Closes closes;

    private record Closes(Optional<Integer> afterEnd, Optional<Integer> afterFailure) {}

    private StreamCopy() {}

    /** The stream that the provider must return instead of opening a file, while this thread makes a trial copy. */
    static Optional<OutputStream> trialTarget() {
        return Optional.ofNullable(TRIAL_TARGET.get());
    }

    /** Call it while the JDK closes the target. */
    static boolean hasFailed(Path target) {
        Closes known = closes;
        if (known == null) {
            known = new Closes(closeOfTrial(target, false), closeOfTrial(target, true));
            closes = known;
        }
        Optional<Integer> now = instruction();
        return now.isPresent() && now.equals(known.afterFailure) && !now.equals(known.afterEnd);
    }

    private static Optional<Integer> closeOfTrial(Path target, boolean fails) {
        AtomicReference<Integer> close = new AtomicReference<>();
        InputStream source = new InputStream() {
            @Override
            public int read() throws IOException {
                if (fails) {
                    throw new IOException("the source of a trial copy fails");
                }
                return -1;
            }

            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                return read();
            }
        };
        TRIAL_TARGET.set(new OutputStream() {
            @Override
            public void write(int value) {}

            @Override
            public void close() {
                instruction().ifPresent(close::set);
            }
        });
        try {
            Files.copy(source, target);
        } catch (IOException intended) {
            // Only the place of the close matters.
        } finally {
            TRIAL_TARGET.remove();
        }
        return Optional.ofNullable(close.get());
    }

    private static Optional<Integer> instruction() {
        return StackWalker.getInstance()
                .walk(frames -> frames.filter(frame -> frame.getClassName().equals(Files.class.getName())
                                && frame.getMethodName().equals("copy"))
                        .map(StackWalker.StackFrame::getByteCodeIndex)
                        .findFirst());
    }
}
