package io.keplerfs.gateway.s3.call;

import io.keplerfs.base.wire.PushedStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Holds back the end of a stream until a check has passed. The check begins after the last byte, and its failure fails the stream. */
final class CheckedEnd extends PushedStream {
    private final PushedStream source;
    private final Supplier<CompletableFuture<?>> check;
    private volatile @Nullable CompletableFuture<?> begun;

    CheckedEnd(PushedStream source, Supplier<CompletableFuture<?>> check) {
        this.source = source;
        this.check = check;
    }

    @Override
    public @Nullable ByteBuffer poll(int mostBytes) throws IOException {
        ByteBuffer bytes = source.poll(mostBytes);
        if (bytes != null) {
            return bytes;
        }
        CompletableFuture<?> checked = Objects.requireNonNullElseGet(begun, check);
        begun = checked;
        if (!checked.isDone()) {
            return ByteBuffer.allocate(0);
        }
        checked.join();
        return null;
    }

    @Override
    public void whenReadable(Runnable reader) {
        CompletableFuture<?> checked = begun;
        if (checked == null) {
            source.whenReadable(reader);
        } else {
            var unused = checked.whenComplete((passed, failure) -> source.whenReadable(reader));
        }
    }
}
