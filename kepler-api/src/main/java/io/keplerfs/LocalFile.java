package io.keplerfs;

import io.keplerfs.text.FileKinds;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.UUID;

/** Writes a file on this machine so that it appears only when it is complete. */
final class LocalFile {
    private LocalFile() {}

    /**
     * Writes to a temporary file in the directory of the target, and then renames it. Follows a link. A device or pipe is never
     * complete, so it gets the bytes as they come.
     */
    static void replace(Path target, InputStream content) throws IOException {
        boolean exists = Files.exists(target);
        if (exists && !FileKinds.isFile(target) && !Files.isDirectory(target)) {
            try (OutputStream device = Files.newOutputStream(target)) {
                content.transferTo(device);
            }
        } else {
            save(exists ? target.toRealPath() : target, content, true);
        }
    }

    /** As {@link #replace}, but returns false if anything has the name of the target, even if it appears during the call. */
    static boolean create(Path target, InputStream content) throws IOException {
        return !Files.exists(target, LinkOption.NOFOLLOW_LINKS) && save(target, content, false);
    }

    private static boolean save(Path target, InputStream content, boolean replaces) throws IOException {
        Path directory = target.toAbsolutePath().getParent();
        if (directory == null || Files.isDirectory(target)) {
            throw new FileSystemException(target.toString(), null, "this is a directory. Name a file in it");
        } else if (!Files.isDirectory(directory)) {
            throw new NoSuchFileException(target.toString(), null, "its directory does not exist. Create it first");
        } else if (!Files.isWritable(directory)) {
            throw new AccessDeniedException(target.toString(), null, "its directory cannot be written");
        }
        Path part = temporaryBeside(target);
        try {
            write(part, target, content);
            if (!replaces) {
                return renameIfFree(part, target);
            }
            Files.move(part, target, StandardCopyOption.ATOMIC_MOVE);
            return true;
        } catch (Throwable failure) {
            remove(part, failure);
            throw failure;
        }
    }

    /** The name of the file itself may be too long for an addition. */
    static Path temporaryBeside(Path file) {
        return file.toAbsolutePath().resolveSibling(".kepler-" + UUID.randomUUID() + ".part");
    }

    /** A hard link fails atomically if the name is taken. A rename looks first, which must do on a disk without links. */
    private static boolean renameIfFree(Path part, Path target) throws IOException {
        try {
            try {
                Files.createLink(target, part);
            } catch (FileSystemException | UnsupportedOperationException takenOrNoLinks) {
                Files.move(part, target);
            }
            return true;
        } catch (FileAlreadyExistsException taken) {
            return false;
        } finally {
            Files.deleteIfExists(part);
        }
    }

    /** Forces the bytes to disk, because a crash after the rename could otherwise leave an empty file. */
    private static void write(Path part, Path target, InputStream content) throws IOException {
        try (FileChannel file = FileKinds.isFile(target)
                ? LocalAccess.createLike(target, part)
                : FileChannel.open(part, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            markAsInUse(file);
            OutputStream out = Channels.newOutputStream(file);
            content.transferTo(out);
            file.force(true);
        }
    }

    /** The download of a folder removes temporary files without a lock, because their process was killed. */
    private static void markAsInUse(FileChannel part) {
        try {
            part.tryLock();
        } catch (IOException | OverlappingFileLockException | UnsupportedOperationException noLock) {
            // Some network disks have no locks. Nobody removes the file there either.
        }
    }

    private static void remove(Path part, Throwable failure) {
        try {
            Files.deleteIfExists(part);
        } catch (IOException left) {
            failure.addSuppressed(left);
        }
    }
}
