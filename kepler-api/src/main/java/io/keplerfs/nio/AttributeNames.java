package io.keplerfs.nio;

import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.nio.protocol.FileNotes;
import io.keplerfs.text.Excerpt;
import java.io.IOException;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.security.Principal;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Names attributes as {@link java.nio.file.Files} does: {@code size}, {@code basic:*} or {@code kepler:etag,meta:author}. */
record AttributeNames(String view, List<String> names) {
    private static final String BASIC = "basic";
    private static final String KEPLER = "kepler";
    private static final String POSIX = "posix";
    private static final String OWNER = "owner";
    static final Set<String> VIEWS = Set.of(BASIC, POSIX, OWNER, KEPLER);

    private static final String ETAG = "etag";
    private static final String CONTENT_TYPE = "contentType";
    private static final String META = "meta:";
    private static final String MODIFIED = "lastModifiedTime";
    private static final String ACCESSED = "lastAccessTime";
    private static final String CREATED = "creationTime";
    private static final String GROUP = "group";
    private static final String PERMISSIONS = "permissions";

    static AttributeNames parse(String text) {
        int colon = text.indexOf(':');
        String view = colon < 0 ? BASIC : text.substring(0, colon);
        if (!VIEWS.contains(view)) {
            throw new UnsupportedOperationException(
                    "a bucket has the views basic, posix, owner and kepler, not " + view);
        }
        return new AttributeNames(view, List.of(text.substring(colon + 1).split(",", -1)));
    }

    /** The options for the put of a new file with these attributes. */
    static PutOptions ofNewFile(FileAttribute<?>... attributes) {
        boolean announcesSize =
                Stream.of(attributes).anyMatch(attribute -> attribute.name().equals("size"));
        PutOptions options = PutOptions.defaults();
        for (FileAttribute<?> attribute : attributes) {
            options = announcesSize && !attribute.name().contains(":")
                    ? options.withNotes(withAnnounced(options.notes(), attribute.name(), attribute.value()))
                    : add(options, attribute);
        }
        return options;
    }

    /**
     * Apache MINA SSHD passes on what an SFTP client announces, under names without a view. After a refusal it sets each attribute by
     * itself, but for the size it needs a {@code SecureDirectoryStream}. The size is only a hint, and a bucket has no place for numeric
     * ids or ACLs.
     */
    private static Notes withAnnounced(Notes notes, String name, Object value) {
        return switch (name) {
            case PERMISSIONS -> notes.with(FileNotes.PERMISSIONS, PosixFilePermissions.toString(permissions(value)));
            case OWNER -> notes.with(FileNotes.OWNER, ((Principal) value).getName());
            case GROUP -> notes.with(FileNotes.GROUP, ((Principal) value).getName());
            case MODIFIED ->
                notes.with(FileNotes.MODIFIED_AT, ((FileTime) value).toInstant().toString());
            case ACCESSED ->
                notes.with(FileNotes.ACCESSED_AT, ((FileTime) value).toInstant().toString());
            case CREATED ->
                notes.with(FileNotes.CREATED_AT, ((FileTime) value).toInstant().toString());
            default -> notes;
        };
    }

    private static PutOptions add(PutOptions options, FileAttribute<?> attribute) {
        String name = attribute.name();
        String meta = KEPLER + ":" + META;
        if (name.equals(KEPLER + ":" + CONTENT_TYPE)) {
            return options.withContentType((String) attribute.value());
        } else if (name.startsWith(meta)) {
            return options.withMetadata(name.substring(meta.length()), (String) attribute.value());
        } else if (isPermissions(attribute)) {
            return options.withNotes(ofNewEntry(attribute));
        }
        throw new UnsupportedOperationException(
                "a new file can have posix:permissions, kepler:contentType and kepler:meta:<name>, not " + name);
    }

    /** The notes of a new directory or file with these attributes. */
    static Notes ofNewEntry(FileAttribute<?>... attributes) {
        Notes notes = Notes.NONE;
        for (FileAttribute<?> attribute : attributes) {
            if (!isPermissions(attribute)) {
                throw new UnsupportedOperationException(
                        "a new directory can have posix:permissions, not " + attribute.name());
            }
            notes = notes.with(FileNotes.PERMISSIONS, PosixFilePermissions.toString(permissions(attribute.value())));
        }
        return notes;
    }

    private static boolean isPermissions(FileAttribute<?> attribute) {
        return List.of("posix:permissions", "unix:permissions").contains(attribute.name());
    }

    private static Set<PosixFilePermission> permissions(Object value) {
        return ((Set<?>) value).stream().map(PosixFilePermission.class::cast).collect(Collectors.toSet());
    }

    /** Leaves out those attributes of the view {@code kepler} that the entry lacks. */
    Map<String, Object> read(Entry entry) {
        Map<String, Object> all = all(entry);
        Map<String, Object> chosen = new HashMap<>();
        for (String name : names) {
            String stored = name.startsWith(META) ? name.toLowerCase(Locale.ROOT) : name;
            if (name.equals("*")) {
                chosen.putAll(all);
            } else if (all.containsKey(stored)) {
                chosen.put(name, all.get(stored));
            } else if (!isOfPut(name)) {
                throw new IllegalArgumentException("the view " + view + " has no attribute '" + Excerpt.of(name) + "'");
            }
        }
        return chosen;
    }

    private Map<String, Object> all(Entry entry) {
        Map<String, Object> all = new HashMap<>();
        if (hasOwner()) {
            all.put(OWNER, entry.owner());
        }
        if (view.equals(OWNER)) {
            return all;
        } else if (view.equals(POSIX)) {
            all.put(GROUP, entry.group());
            all.put(PERMISSIONS, entry.permissions());
        }
        // The time of a directory without a marker costs a listing, and is the same for all three names.
        if (!Collections.disjoint(names, List.of("*", MODIFIED, ACCESSED, CREATED))) {
            FileTime modified = entry.lastModifiedTime();
            all.put(MODIFIED, modified);
            all.put(ACCESSED, entry.stored().isEmpty() ? modified : entry.lastAccessTime());
            all.put(CREATED, entry.stored().isEmpty() ? modified : entry.creationTime());
        }
        all.put("size", entry.size());
        all.put("isRegularFile", entry.isRegularFile());
        all.put("isDirectory", entry.isDirectory());
        all.put("isSymbolicLink", false);
        all.put("isOther", false);
        all.put("fileKey", entry.fileKey());
        if (view.equals(KEPLER) && entry.isRegularFile()) {
            FileInfo file = entry.stored().orElseThrow();
            all.put(ETAG, file.etag());
            all.put(CONTENT_TYPE, file.contentType());
            file.metadata().forEach((name, value) -> all.put(META + name, value));
        }
        return all;
    }

    private boolean isOfPut(String name) {
        return view.equals(KEPLER) && (name.equals(ETAG) || name.equals(CONTENT_TYPE) || name.startsWith(META));
    }

    private boolean hasOwner() {
        return view.equals(POSIX) || view.equals(OWNER);
    }

    /** Sets the one attribute that is named. */
    void set(BucketPath path, Object value) throws IOException {
        String name = String.join(",", names);
        AttributeView attributes = new AttributeView(path, view);
        if (isOfPut(name)) {
            throw new UnsupportedOperationException(name + " changes only when the file is written");
        } else if (name.equals(OWNER) && hasOwner()) {
            attributes.setOwner((UserPrincipal) value);
        } else if (name.equals(GROUP) && view.equals(POSIX)) {
            attributes.setGroup((GroupPrincipal) value);
        } else if (name.equals(PERMISSIONS) && view.equals(POSIX)) {
            attributes.setPermissions(permissions(value));
        } else if (List.of(MODIFIED, ACCESSED, CREATED).contains(name) && !view.equals(OWNER)) {
            FileTime time = (FileTime) value;
            attributes.setTimes(
                    name.equals(MODIFIED) ? time : null,
                    name.equals(ACCESSED) ? time : null,
                    name.equals(CREATED) ? time : null);
        } else {
            throw new IllegalArgumentException(
                    "the view " + view + " has no attribute '" + Excerpt.of(name) + "' to set");
        }
    }
}
