package io.keplerfs;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.attribute.PosixFilePermission.GROUP_EXECUTE;
import static java.nio.file.attribute.PosixFilePermission.GROUP_READ;
import static java.nio.file.attribute.PosixFilePermission.GROUP_WRITE;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_EXECUTE;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_READ;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_WRITE;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.AclEntry;
import java.nio.file.attribute.AclFileAttributeView;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Creates the file that will replace another, with its owner, group and permissions. At no moment is it open to more users. */
final class LocalAccess {
    private static final Set<PosixFilePermission> PRIVATE = PosixFilePermissions.fromString("rw-------");
    private static final Map<PosixFilePermission, PosixFilePermission> OTHERS_BY_GROUP =
            Map.of(GROUP_READ, OTHERS_READ, GROUP_WRITE, OTHERS_WRITE, GROUP_EXECUTE, OTHERS_EXECUTE);

    private LocalAccess() {}

    /** Returns the new, empty file, open for writing. */
    static FileChannel createLike(Path original, Path file) throws IOException {
        if (Files.getFileAttributeView(original, PosixFileAttributeView.class) == null) {
            Files.createFile(file);
            copyWindowsAcl(original, file);
            return FileChannel.open(file, StandardOpenOption.WRITE);
        }
        PosixFileAttributes before = Files.readAttributes(original, PosixFileAttributes.class);
        Set<PosixFilePermission> mode = before.permissions();
        boolean favoursGroup = OTHERS_BY_GROUP.entrySet().stream()
                .anyMatch(right -> mode.contains(right.getKey()) && !mode.contains(right.getValue()));
        boolean copied = favoursGroup && createWithAcl(original, file);
        FileChannel channel = copied
                ? FileChannel.open(file, StandardOpenOption.WRITE, NOFOLLOW_LINKS)
                : FileChannel.open(
                        file,
                        Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                        PosixFilePermissions.asFileAttribute(PRIVATE));
        try {
            PosixFileAttributeView view =
                    Files.getFileAttributeView(file, PosixFileAttributeView.class, NOFOLLOW_LINKS);
            boolean sameGroup = setGroup(view, before);
            view.setPermissions(sameGroup && (copied || !favoursGroup) ? mode : withoutGroupDifference(mode));
            setOwner(view, before);
            return channel;
        } catch (IOException | RuntimeException failure) {
            channel.close();
            throw failure;
        }
    }

    /**
     * The group bits of a file with a POSIX ACL are its mask, and on a file without that ACL they would open it to the whole group. Java
     * can neither see nor set such an ACL, but it copies one with the file. The copy is made where nobody else can open it.
     *
     * @return false if the original cannot be copied
     */
    private static boolean createWithAcl(Path original, Path file) throws IOException {
        Path shelter = Files.createDirectory(
                LocalFile.temporaryBeside(file),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        Path copy = shelter.resolve("copy");
        try {
            Files.copy(original, copy, StandardCopyOption.COPY_ATTRIBUTES);
            Files.setPosixFilePermissions(copy, PRIVATE);
            Files.write(copy, new byte[0]);
            Files.move(copy, file);
            return true;
        } catch (FileSystemException unreadableOrFull) {
            return false;
        } finally {
            Files.deleteIfExists(copy);
            Files.delete(shelter);
        }
    }

    /** Only root and the members of a group can give a file to it. */
    private static boolean setGroup(PosixFileAttributeView file, PosixFileAttributes before) throws IOException {
        try {
            if (!file.readAttributes().group().equals(before.group())) {
                file.setGroup(before.group());
            }
            return true;
        } catch (FileSystemException notPermitted) {
            return false;
        }
    }

    private static void setOwner(PosixFileAttributeView file, PosixFileAttributes before) throws IOException {
        try {
            if (!file.getOwner().equals(before.owner())) {
                file.setOwner(before.owner());
            }
        } catch (FileSystemException notRoot) {
            // The file then belongs to the user who has written its bytes, and nobody else gains a right.
        }
    }

    /** Keeps for the group and for others only the rights that both had. */
    static Set<PosixFilePermission> withoutGroupDifference(Set<PosixFilePermission> mode) {
        Set<PosixFilePermission> narrowed = new HashSet<>(mode);
        OTHERS_BY_GROUP.forEach((group, others) -> {
            if (mode.contains(group) != mode.contains(others)) {
                narrowed.removeAll(Set.of(group, others));
            }
        });
        return narrowed;
    }

    private static void copyWindowsAcl(Path original, Path file) throws IOException {
        AclFileAttributeView before = Files.getFileAttributeView(original, AclFileAttributeView.class);
        AclFileAttributeView after = Files.getFileAttributeView(file, AclFileAttributeView.class);
        if (before != null && Files.getFileStore(original).supportsFileAttributeView(AclFileAttributeView.class)) {
            List<AclEntry> entries = before.getAcl();
            if (!entries.equals(after.getAcl())) {
                after.setAcl(entries);
            }
        }
    }
}
