package io.keplerfs.text;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;

/**
 * Tells local files and directories from links and devices. On Windows, Java calls every reparse point but a symbolic link "other".
 * Those are junctions and sockets, but also deduplicated files, and the files and folders of OneDrive.
 */
public final class FileKinds {
    private FileKinds() {}

    /** As {@link Files#isRegularFile}, which follows links. */
    public static boolean isFile(Path path) {
        try {
            return isFile(path, Files.readAttributes(path, BasicFileAttributes.class));
        } catch (IOException unknown) {
            return false;
        }
    }

    /** Whether the entry with these attributes has content of a known size. */
    public static boolean isFile(Path path, BasicFileAttributes found) {
        boolean isReparsePoint =
                found.isOther() && path.getFileSystem().getSeparator().equals("\\");
        return found.isRegularFile() || (isReparsePoint && !found.isDirectory() && (found.size() > 0 || opens(path)));
    }

    /** Sockets and the links of WSL are empty too, but cannot be opened. */
    private static boolean opens(Path path) {
        try {
            Files.newByteChannel(path).close();
            return true;
        } catch (IOException noFile) {
            return false;
        }
    }

    /** Whether the entry with these attributes is a symbolic link or a junction. */
    public static boolean isLink(Path path, BasicFileAttributes found) {
        try {
            return found.isSymbolicLink()
                    || (found.isDirectory()
                            && found.isOther()
                            && leadsElsewhere(found, Files.readAttributes(path, BasicFileAttributes.class)));
        } catch (IOException dangling) {
            return true;
        }
    }

    /** Windows gives Java no file key, so the time of creation tells two directories apart. */
    static boolean leadsElsewhere(BasicFileAttributes entry, BasicFileAttributes target) {
        return !target.isOther() || !target.creationTime().equals(entry.creationTime());
    }
}
