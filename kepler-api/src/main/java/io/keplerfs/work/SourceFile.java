package io.keplerfs.work;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;

/**
 * A local file that is being put. If it changes meanwhile, the put would store a mix of two contents.
 *
 * @param before its attributes from before the first read
 */
public record SourceFile(Path path, BasicFileAttributes before) {
    public static SourceFile of(Path path) throws IOException {
        return new SourceFile(path, Files.readAttributes(path, BasicFileAttributes.class));
    }

    /** Opens a stream that fails in place of its end if the file has changed. */
    public InputStream open() throws IOException {
        return new FilterInputStream(Files.newInputStream(path)) {
            @Override
            public int read() throws IOException {
                return checkedAtEnd(in.read());
            }

            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
                return checkedAtEnd(in.read(into, offset, length));
            }
        };
    }

    private int checkedAtEnd(int result) throws IOException {
        if (result < 0) {
            requireUnchanged();
        }
        return result;
    }

    /** Fails if the file has another size or time by now, or was replaced. A pipe or a device always passes. */
    public void requireUnchanged() throws IOException {
        // On Windows, Java also calls deduplicated files and those of OneDrive "other".
        boolean isOnWindows = path.getFileSystem().getSeparator().equals("\\");
        if (before.isOther() && !(isOnWindows && before.size() > 0)) {
            return;
        }
        BasicFileAttributes now = Files.readAttributes(path, BasicFileAttributes.class);
        if (now.size() != before.size()
                || !now.lastModifiedTime().equals(before.lastModifiedTime())
                || !Objects.equals(now.fileKey(), before.fileKey())) {
            throw new FileSystemException(
                    path.toString(),
                    null,
                    "the file changed while it was sent. Put it again. Send a file that keeps growing as a stream");
        }
    }
}
