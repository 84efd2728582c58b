package io.keplerfs.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributeView;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** WebFlux lets the application continue before it has closed its channel. */
class AsyncWritersTest {
    @RegisterExtension
    static final TestFiles FILES = new TestFiles();

    private static AsynchronousFileChannel written(Path file) throws Exception {
        AsynchronousFileChannel channel = AsynchronousFileChannel.open(file, CREATE, WRITE);
        channel.write(ByteBuffer.wrap("hello".getBytes(UTF_8)), 0).get();
        return channel;
    }

    @Test
    void callsBeforeTheCloseSeeWhatWasWritten() throws Exception {
        try (AsynchronousFileChannel channel = written(FILES.path("a"))) {
            assertThat(Files.readString(FILES.path("a"))).isEqualTo("hello");
            channel.write(ByteBuffer.wrap("!".getBytes(UTF_8)), 5).get();
            assertThat(Files.size(FILES.path("a"))).isEqualTo(6);
            channel.write(ByteBuffer.wrap("?".getBytes(UTF_8)), 6).get();
            BasicFileAttributeView view = Files.getFileAttributeView(FILES.path("a"), BasicFileAttributeView.class);
            assertThat(view.readAttributes().size()).isEqualTo(7);
            channel.write(ByteBuffer.wrap(".".getBytes(UTF_8)), 7).get();
            Files.copy(FILES.path("a"), FILES.path("b"));
        }

        assertThat(FILES.get("b")).isEqualTo("hello!?.");
    }

    @Test
    void aLateCloseDoesNotUndoAMoveOntoItsFile() throws Exception {
        FILES.put("newer");
        AsynchronousFileChannel channel = written(FILES.path("a"));

        Files.move(FILES.path("newer"), FILES.path("a"), ATOMIC_MOVE);
        channel.close();

        assertThat(FILES.get("a")).isEqualTo("newer");
    }

    @Test
    void aMoveDuringTheCloseWaitsForIt() throws Exception {
        AsynchronousFileChannel channel = written(FILES.path("a"));
        FutureTask<Path> move = new FutureTask<>(() -> Files.move(FILES.path("a"), FILES.path("b"), ATOMIC_MOVE));
        FILES.before("put", () -> {
            Thread mover = new Thread(move);
            mover.start();
            await().until(() -> move.isDone() || mover.getState() == Thread.State.BLOCKED);
        });

        channel.close();

        assertThat(Files.readString(move.get())).isEqualTo("hello");
        assertThat(FILES.keys()).containsExactly("b");
    }
}
