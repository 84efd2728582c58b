package io.keplerfs.backend.disk.directory;

import io.keplerfs.work.PrivateAcl;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.EnumSet;
import java.util.Set;

/**
 * Keeps other accounts of the machine away from files and secrets: directories have mode 700, and files 600. Where the system has no
 * such modes (Windows), they have a {@link PrivateAcl}.
 */
public final class PrivateFiles {
    private static final Set<PosixFilePermission> FILE = PosixFilePermissions.fromString("rw-------");
    private static final Set<PosixFilePermission> DIRECTORY = PosixFilePermissions.fromString("rwx------");

    private PrivateFiles() {}

    /**
     * Opens a file of the data directory for writing. A new one has its mode from the start, so that no other account can open it
     * before. It inherits its ACL from the directory.
     */
    static FileChannel open(Path file, StandardOpenOption... options) throws IOException {
        Set<StandardOpenOption> all = EnumSet.of(StandardOpenOption.CREATE, options);
        all.add(StandardOpenOption.WRITE);
        return FileChannel.open(file, all, mode(file, FILE));
    }

    /** Creates an empty file, unless it exists. */
    public static void create(Path file) throws IOException {
        if (Files.exists(file)) {
            return;
        } else if (PrivateAcl.appliesTo(file)) {
            PrivateAcl.create(file, /* isDirectory= */ false, acl -> Files.createFile(file, acl));
        } else {
            open(file).close();
        }
    }

    /** Writes a text. It is not durable. */
    public static void write(Path file, String text) throws IOException {
        create(file);
        Files.writeString(file, text);
    }

    /** Creates a directory and its parents. It does not fail if another thread has just created them. */
    static void createDirectories(Path directory) throws IOException {
        if (PrivateAcl.appliesTo(directory)) {
            PrivateAcl.create(directory, /* isDirectory= */ true, acl -> Files.createDirectories(directory, acl));
        } else {
            Files.createDirectories(directory, mode(directory, DIRECTORY));
        }
    }

    /** Whether other accounts have any right on this file or directory. */
    static boolean isOpen(Path path) throws IOException {
        return PrivateAcl.appliesTo(path)
                ? PrivateAcl.isOpen(path)
                : hasModes(path) && !DIRECTORY.containsAll(Files.getPosixFilePermissions(path));
    }

    /** Corrects the mode or the ACL of one file or directory, and returns whether it was open. */
    static boolean restrict(Path path) throws IOException {
        boolean open = isOpen(path);
        if (open && PrivateAcl.appliesTo(path)) {
            PrivateAcl.restrict(path);
        } else if (open) {
            Files.setPosixFilePermissions(path, Files.isDirectory(path) ? DIRECTORY : FILE);
        }
        return open;
    }

    private static FileAttribute<?>[] mode(Path path, Set<PosixFilePermission> mode) {
        return hasModes(path)
                ? new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(mode)}
                : new FileAttribute<?>[0];
    }

    private static boolean hasModes(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix");
    }
}
