package io.keplerfs.nio;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.FileInfo;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.inner.PathChange;
import io.keplerfs.nio.protocol.FileNotes;
import io.keplerfs.work.Interrupts;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.FileOwnerAttributeView;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Reads and sets the attributes of a path. They are notes, so setting one makes no new version. */
record AttributeView(BucketPath path, String name) implements PosixFileAttributeView {
    /** Owner and group together leave half of the notes of a file to others. */
    private static final int MOST_NAME_BYTES = Notes.MAX_BYTES / 4;

    static final Map<Class<?>, String> NAMES = Map.of(
            BasicFileAttributeView.class,
            "basic",
            FileOwnerAttributeView.class,
            "owner",
            PosixFileAttributeView.class,
            "posix");

    @Override
    public PosixFileAttributes readAttributes() throws IOException {
        return DirectoryListing.attributesOf(AsyncWriters.stored(path));
    }

    @Override
    public UserPrincipal getOwner() throws IOException {
        return readAttributes().owner();
    }

    @Override
    public void setOwner(UserPrincipal owner) throws IOException {
        if (owner instanceof GroupPrincipal) {
            throw new FileSystemException(
                    path.toString(), null, "the group " + owner + " cannot be its owner. Use setGroup");
        }
        set(Map.of(FileNotes.OWNER, storable(owner)));
    }

    @Override
    public void setGroup(GroupPrincipal group) throws IOException {
        set(Map.of(FileNotes.GROUP, storable(group)));
    }

    /** The node would refuse such a name only when a writer stores its new file, and the content would be lost. */
    private String storable(UserPrincipal principal) throws FileSystemException {
        String name = principal.getName();
        if (name.getBytes(UTF_8).length > MOST_NAME_BYTES || !UTF_8.newEncoder().canEncode(name)) {
            throw new FileSystemException(
                    path.toString(),
                    null,
                    "the name of an owner or a group needs at most " + MOST_NAME_BYTES + " bytes of valid UTF-8");
        }
        return name;
    }

    @Override
    public void setPermissions(Set<PosixFilePermission> permissions) throws IOException {
        set(Map.of(FileNotes.PERMISSIONS, PosixFilePermissions.toString(Set.copyOf(permissions))));
    }

    @Override
    public void setTimes(@Nullable FileTime modified, @Nullable FileTime accessed, @Nullable FileTime created)
            throws IOException {
        Map<String, String> notes = new HashMap<>();
        put(notes, FileNotes.MODIFIED_AT, modified);
        put(notes, FileNotes.ACCESSED_AT, accessed);
        put(notes, FileNotes.CREATED_AT, created);
        set(notes);
    }

    private static void put(Map<String, String> notes, String note, @Nullable FileTime time) {
        if (time != null) {
            notes.put(note, time.toInstant().toString());
        }
    }

    /** A file that a writer of this file system has yet to store counts as existing. */
    private void set(Map<String, String> notes) throws IOException {
        List<OpenFile> open = path.getFileSystem().writersOf(path);
        OpenFile.whilePaused(open, () -> {
            List<OpenFile> writers =
                    open.stream().filter(writer -> writer.isWriterOf(path)).toList();
            // The writers learn only of attributes that the node has taken, or their store would be refused too.
            if (store(notes) || writers.stream().anyMatch(OpenFile::wouldCreate)) {
                writers.forEach(writer -> writer.keepAttributes(notes));
            } else if (!NewFile.isCalledByImport()) {
                // After a failed import, the JDK would delete the file of the copy that is replacing it.
                throw new NoSuchFileException(path.toString());
            }
        });
    }

    private boolean store(Map<String, String> notes) throws IOException {
        BucketFileSystem files = path.getFileSystem();
        return Interrupts.deferred(() -> files.change(() -> files.repeats().untilWon(path, () -> trySet(notes))));
    }

    /** Tells whether the path exists. Empty if somebody else has changed it meanwhile. */
    private Optional<Boolean> trySet(Map<String, String> notes) throws IOException {
        if (!notes.isEmpty()
                && path.getFileSystem()
                        .offerToNode(path, new PathChange.SetAttributes(notes))
                        .isPresent()) {
            return Optional.of(true);
        }
        Optional<Entry> entry = FileTree.find(path);
        // The root has no key. It must not refuse, because programs that copy a tree set its attributes too.
        if (entry.isEmpty() || path.isRoot() || notes.isEmpty()) {
            return Optional.of(entry.isPresent());
        }
        Optional<FileInfo> stored = entry.get().stored();
        try {
            if (stored.isEmpty()) {
                FileTree.putMarker(path, FileNotes.with(Notes.NONE, notes));
            } else {
                annotate(stored.get(), notes);
            }
            return Optional.of(true);
        } catch (FileAlreadyExistsException taken) {
            if (path.bucket()
                    .find(path.prefix())
                    .filter(file -> file.sizeBytes() > 0)
                    .isPresent()) {
                throw new FileSystemException(
                        path.toString(),
                        null,
                        "the key " + path.prefix() + " has content, so it cannot hold attributes");
            }
            return Optional.empty();
        } catch (PreconditionFailedException | NotFoundException changed) {
            return Optional.empty();
        }
    }

    private void annotate(FileInfo file, Map<String, String> attributes) throws IOException {
        if (!FileNotes.with(file.notes(), attributes).equals(file.notes())) {
            path.getFileSystem()
                    .repeats()
                    .untilKnown(() -> path.bucket()
                            .annotate(file.key(), Optional.empty(), notes -> FileNotes.with(notes, attributes)));
        }
    }

    @Override
    public String toString() {
        return "FileAttributeView[" + name + " of " + path + "]";
    }
}
