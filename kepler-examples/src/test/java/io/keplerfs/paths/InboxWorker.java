package io.keplerfs.paths;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_CREATE;
import static java.nio.file.StandardWatchEventKinds.OVERFLOW;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.function.Consumer;

/** Watches {@code inbox}, and claims each file by moving it to {@code claimed/<name>}. It lists only at its start and after an overflow. */
record InboxWorker(Path home, String name, Consumer<String> claimed) {
    /** Runs until its thread is interrupted. */
    void run() throws IOException, InterruptedException {
        Path inbox = home.resolve("inbox");
        Path mine = Files.createDirectories(home.resolve("claimed").resolve(name));
        try (WatchService service = inbox.getFileSystem().newWatchService()) {
            inbox.register(service, ENTRY_CREATE);
            claimAll(inbox, mine);
            WatchKey key;
            do {
                key = service.take();
                for (WatchEvent<?> event : key.pollEvents()) {
                    if (event.kind() == OVERFLOW) {
                        claimAll(inbox, mine);
                    } else {
                        claim(inbox.resolve((Path) event.context()), mine);
                    }
                }
            } while (key.reset());
        }
        throw new IOException(inbox + " is no longer watched");
    }

    private void claimAll(Path inbox, Path mine) throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(inbox)) {
            for (Path file : files) {
                claim(file, mine);
            }
        }
    }

    private void claim(Path file, Path mine) throws IOException {
        try {
            Files.move(file, mine.resolve(file.getFileName()), ATOMIC_MOVE);
            claimed.accept(file.getFileName().toString());
        } catch (NoSuchFileException taken) {
            // Another worker was faster.
        }
    }
}
