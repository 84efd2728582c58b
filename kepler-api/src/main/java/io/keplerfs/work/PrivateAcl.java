package io.keplerfs.work;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.AclEntry;
import java.nio.file.attribute.AclEntryFlag;
import java.nio.file.attribute.AclEntryPermission;
import java.nio.file.attribute.AclEntryType;
import java.nio.file.attribute.AclFileAttributeView;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import java.util.Set;

/** Keeps a file for the user of this process where the system has ACLs instead of POSIX modes, as Windows has. */
public final class PrivateAcl {
    /** Creates a file or a directory. */
    @FunctionalInterface
    public interface Creation {
        Path create(FileAttribute<?>... attributes) throws IOException;
    }

    private record InitialAcl(String name, List<AclEntry> value) implements FileAttribute<List<AclEntry>> {}

    /** Asks the system at the first use. For a Windows service, {@code user.name} names the computer instead of the account. */
    private static final class Account {
        static final String NAME = ProcessHandle.current().info().user().orElse(System.getProperty("user.name"));
    }

    private PrivateAcl() {}

    /** Whether the file system of the path has ACLs and no modes. */
    public static boolean appliesTo(Path path) {
        Set<String> views = path.getFileSystem().supportedFileAttributeViews();
        return views.contains("acl") && !views.contains("posix");
    }

    /** Creates a file that only this user can read, on any system. {@link Files#createTempFile} does that only with modes. */
    public static Path createTempFile(Path directory, String prefix) throws IOException {
        return create(
                directory,
                /* isDirectory= */ false,
                attributes -> Files.createTempFile(directory, prefix, ".tmp", attributes));
    }

    /**
     * Gives the new file its ACL from the start, so that no other account can open it before. It sets the ACL afterwards if the file
     * system cannot do that, and passes no attribute if ACLs do not {@linkplain #appliesTo apply}.
     *
     * @param place any path of that file system
     */
    public static Path create(Path place, boolean isDirectory, Creation creation) throws IOException {
        if (!appliesTo(place)) {
            return creation.create();
        }
        try {
            return creation.create(new InitialAcl("acl:acl", ownAcl(place, isDirectory)));
        } catch (UnsupportedOperationException notAtCreation) {
            Path created = creation.create();
            restrict(created);
            return created;
        }
    }

    /** Whether other accounts have any right. Java shows a missing ACL, which allows everything, as an empty one. */
    public static boolean isOpen(Path path) throws IOException {
        UserPrincipal user = user(path);
        List<AclEntry> acl = view(path).getAcl();
        return acl.isEmpty()
                || acl.stream()
                        .anyMatch(entry -> entry.type() == AclEntryType.ALLOW
                                && !entry.principal().equals(user));
    }

    /** Replaces the ACL. Whatever is created in a directory later inherits it. */
    public static void restrict(Path path) throws IOException {
        view(path).setAcl(ownAcl(path, Files.isDirectory(path)));
    }

    private static List<AclEntry> ownAcl(Path place, boolean isDirectory) throws IOException {
        return List.of(AclEntry.newBuilder()
                .setType(AclEntryType.ALLOW)
                .setPrincipal(user(place))
                .setPermissions(AclEntryPermission.values())
                .setFlags(isDirectory ? Set.of(AclEntryFlag.FILE_INHERIT, AclEntryFlag.DIRECTORY_INHERIT) : Set.of())
                .build());
    }

    /** The owner of a file would be the wrong account if an administrator has created it for a service. */
    private static UserPrincipal user(Path place) throws IOException {
        return place.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName(Account.NAME);
    }

    private static AclFileAttributeView view(Path path) {
        return Files.getFileAttributeView(path, AclFileAttributeView.class);
    }
}
