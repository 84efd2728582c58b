package io.keplerfs.backend.disk.directory;

import io.keplerfs.text.FileKinds;
import io.keplerfs.values.NodeId;
import java.io.File;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Claims a data directory for one store: locks it, checks that it belongs to this node, and creates its parts.
 *
 * <pre>
 * node.json            see {@link NodeFile}
 * lock                 see {@link DirectoryLock}
 * admin.key            see {@link io.keplerfs.access.AdminKey}; only while a node without a cluster secret runs
 * meta.db (-wal -shm)  see {@link io.keplerfs.backend.disk.tables.Schema}
 * commitlog/           see {@link io.keplerfs.backend.disk.log.CommitLog}
 * chunks/ab/sha        the bytes of one chunk, nothing else; sha is 64 hexadecimal digits and begins with ab
 * chunks/one-level/    see {@link io.keplerfs.backend.disk.ChunkFolders}
 * tmp/                 half-written chunks, emptied at start; the unpacked SQLite library
 * trash/sha            collected chunks; modification time = when they were collected
 * quarantine/sha       chunks that failed a check, and sha.reason: why, one line of text; modification time = when
 * chunk-storage        see {@link io.keplerfs.backend.disk.StorageClaim}; only if the application keeps the chunks
 * chunks.lost          created by an operator: chunks/ is lost for good, start without it; removed after that start
 * </pre>
 *
 * <p>If {@code chunks/} is on a disk of its own, the {@code tmp/}, {@code trash/} and {@code quarantine/} of chunks are inside
 * it, because a file can be renamed only within its file system.
 */
public final class DataDirectory {
    private static final Logger log = LoggerFactory.getLogger(DataDirectory.class);

    public static final String CHUNKS = "chunks";
    static final String TRASH = "trash";
    public static final String QUARANTINE = "quarantine";
    static final String TEMPORARY = "tmp";
    private static final String DATABASE = "meta.db";
    private static final String CHUNKS_LOST = "chunks.lost";

    private final Path root;
    private final Disk disk;
    private volatile NodeFile identity;
    private final boolean isNew;
    /** Null until {@link #openChunks}. */
    private volatile @Nullable Devices opened;
    /** Holds the directories from and to which chunks move. */
    private volatile Path besideChunks;

    /** Device numbers of the directory and of chunks/. Null where the system has no such numbers. */
    private record Devices(@Nullable Object root, @Nullable Object chunks) {}

    private DataDirectory(Path root, DiskOptions options, Disk disk) throws IOException {
        this.root = root;
        this.besideChunks = root;
        this.disk = disk;
        this.isNew = !Files.exists(root.resolve(NodeFile.FILE));
        this.identity = isNew ? newIdentity(options) : knownIdentity(options.label());
        createParts();
        ModeCorrection.run(root);
    }

    /**
     * @param opened gets the lock, which the caller must close, also after a failure
     * @throws IOException if the directory cannot be used. The message says why and what to do
     */
    public static DataDirectory claim(DiskOptions options, Disk disk, FailureLatch failure, Deque<AutoCloseable> opened)
            throws IOException {
        Path root = options.root();
        try {
            SqlitePath.refuseTooLong(root.resolve(DATABASE));
            create(root, root, disk);
            refuseForeign(root);
            DirectoryLock lock = DirectoryLock.take(
                    root, options.label(), options.wallMillis().getAsLong());
            opened.push(lock);
            lock.keep(work -> options.thread("store-lock", work), failure);
            return new DataDirectory(root, options, disk);
        } catch (FileSystemException denied) {
            throw new IOException(
                    "data directory " + root + " is not writable for user " + System.getProperty("user.name") + " ("
                            + denied + "): change its owner or rights, or choose another directory",
                    denied);
        }
    }

    /** Creates the directory and its missing parents, and makes each name durable in its parent. */
    private static void create(Path root, Path directory, Disk disk) throws IOException {
        Path parent = directory.getParent();
        if (parent != null && !Files.isDirectory(directory)) {
            if (Files.exists(directory)) {
                throw new IOException("data directory " + root + " cannot be created: " + directory + " is a file");
            }
            if (Files.isSymbolicLink(directory)) {
                throw new IOException("data directory " + root + " cannot be created: the link " + directory
                        + " leads nowhere. Mount its disk, or create its target");
            }
            create(root, parent, disk);
            disk.createDirectory(directory);
            disk.forceDirectory(parent);
        }
    }

    /** Refuses a directory with other files in it. Until then nothing is written into it. */
    private static void refuseForeign(Path root) throws IOException {
        if (Files.exists(root.resolve(NodeFile.FILE)) || Files.exists(root.resolve(NodeFile.UNPUBLISHED))) {
            return;
        }
        List<String> otherFiles = new ArrayList<>(otherFilesIn(root));
        // The disk for the chunks may be mounted before the first start.
        if (otherFiles.contains(CHUNKS) && otherFilesIn(root.resolve(CHUNKS)).isEmpty()) {
            otherFiles.remove(CHUNKS);
        }
        if (!otherFiles.isEmpty()) {
            throw new IOException("data directory " + root + " belongs to something else: it has no "
                    + NodeFile.FILE
                    + " but holds "
                    + String.join(", ", otherFiles.subList(0, Math.min(3, otherFiles.size())))
                    + "; choose an empty directory, or restore " + NodeFile.FILE + " if it was lost");
        }
    }

    private static List<String> otherFilesIn(Path directory) throws IOException {
        return Directories.list(directory).stream()
                .filter(entry -> !SystemFiles.includes(entry) && !entry.endsWith(DirectoryLock.FILE))
                .map(entry -> String.valueOf(entry.getFileName()))
                .sorted()
                .toList();
    }

    private NodeFile newIdentity(DiskOptions options) throws IOException {
        NodeId id = new NodeId(options.randomIds().get());
        NodeFile unpublished =
                new NodeFile(id, options.label(), options.wallMillis().getAsLong());
        unpublished.prepare(root, disk);
        return unpublished;
    }

    private NodeFile knownIdentity(String label) throws IOException {
        NodeFile known = NodeFile.read(root);
        if (!known.label().equals(label)) {
            throw new IOException("data directory " + root + " belongs to node '" + known.label() + "', this is node '"
                    + label + "': give each node its own directory, or start it under its old label");
        }
        if (!Files.exists(database())) {
            // Without meta.db the node does not know what it has promised to other nodes.
            throw new IOException(database() + " is missing. Restore this exact file, no older copy. Otherwise, "
                    + rebuildAdvice(root));
        }
        return known;
    }

    /** The refusal of a directory that may have forgotten what its node has acknowledged. */
    public static IOException lostPromises(Path root, String why) {
        return new IOException(why + ". The node would break its promises. Restore the newest files. Otherwise, "
                + rebuildAdvice(root));
    }

    /** Ends a message about metadata that is lost. A shell can run the command as it stands. */
    public static String rebuildAdvice(Path root) {
        String path = root.toString();
        String quoted = path.matches("[\\w./:-]+")
                ? path
                : File.separatorChar == '/' ? "'" + path.replace("'", "'\\''") + "'" : '"' + path + '"';
        return "if no other node has the files, see 'kepler rebuild --help'. If the others run, make this directory a new"
                + " member that keeps its chunks, and start it again: kepler rebuild --from-peers " + quoted;
    }

    private void createParts() throws IOException {
        for (Path part : List.of(chunks(), temporary(), trash(), quarantine())) {
            if (Files.exists(part) && !Files.isDirectory(part)) {
                throw new IOException(part + " is a file where a directory is needed: move it away");
            }
            // In a used directory chunks/ is created last, after the check that nothing is missing.
            if (isNew || !part.equals(chunks())) {
                disk.createDirectory(part);
            }
        }
        disk.forceDirectory(root);
        deleteFilesIn(temporary());
    }

    /** Windows cannot delete the SQLite library that an earlier store of this JVM has loaded. */
    private static void deleteFilesIn(Path directory) throws IOException {
        for (Path file : filesIn(directory)) {
            try {
                Files.delete(file);
            } catch (IOException inUse) {
                log.debug("{} stays: {}", file, inUse.toString());
            }
        }
    }

    private static List<Path> filesIn(Path directory) throws IOException {
        return Directories.list(directory).stream().filter(FileKinds::isFile).toList();
    }

    /** Gives node.json of a new directory its final name. Everything else in the directory must be durable by then. */
    public void publish() throws IOException {
        for (Path library : filesIn(temporary())) {
            try {
                PrivateFiles.restrict(library); // SQLite has unpacked it with the modes of the umask
            } catch (IOException noModes) {
                log.debug("{} keeps its mode: {}", library, noModes.toString());
            }
        }
        if (isNew) {
            NodeFile.publish(root, disk);
        }
    }

    /** Writes the format level into node.json, in one step that a crash cannot split. One call at a time. */
    public void markFormatLevel(int level) throws IOException {
        if (identity.format() != level) {
            NodeFile marked = new NodeFile(identity.nodeId(), identity.label(), identity.createdMillis(), level);
            // After a failure the file may have either level, so the next call must write it in any case.
            identity = new NodeFile(marked.nodeId(), marked.label(), marked.createdMillis(), 0);
            marked.prepare(root, disk);
            NodeFile.publish(root, disk);
            identity = marked;
        }
    }

    /**
     * Opens chunks/. Refuses an empty one if it should hold chunks, because the disk may not be mounted, and every copy would
     * then count as lost. From here on {@link #checkMounted} checks the mount.
     *
     * @param expected number of chunks according to the tables
     * @return whether the operator has given up all chunks. The caller then records it and calls {@link #removeLossFile}
     */
    public boolean openChunks(long expected) throws IOException {
        boolean givenUp = Files.exists(lossFile());
        boolean empty = hasNoChunkFiles();
        if (givenUp && !empty) {
            // If it stayed, it would apply on a later day when the disk is not mounted.
            log.warn("{} contains chunks, so {} is ignored and removed", chunks(), CHUNKS_LOST);
            removeLossFile();
        }
        if (expected > 0 && empty && !givenUp) {
            throw new IOException("meta.db in " + root + " lists " + expected + " chunks, but " + chunks()
                    + " is missing or empty: mount the disk it is on, or restore it. If its chunks are lost for good,"
                    + " create the file " + root.resolve(CHUNKS_LOST)
                    + " and start again. This node then fetches them from the other owners");
        }
        if (!Files.isDirectory(chunks())) {
            disk.createDirectory(chunks());
            disk.forceDirectory(root);
        }
        opened = devices();
        if (!Objects.equals(device(root), device(chunks())) || Files.isDirectory(chunks().resolve(TRASH))) {
            moveInsideChunks();
        }
        return givenUp && empty;
    }

    /** At the first start after an operator has moved chunks/ to another disk, there are files to move. */
    private void moveInsideChunks() throws IOException {
        besideChunks = chunks();
        for (String part : List.of(TRASH, QUARANTINE)) {
            Path inside = besideChunks.resolve(part);
            disk.createDirectory(inside);
            for (Path file : filesIn(root.resolve(part))) {
                Files.move(file, inside.resolve(file.getFileName()), StandardCopyOption.REPLACE_EXISTING);
            }
        }
        disk.createDirectory(temporaryChunks());
        disk.forceDirectory(besideChunks);
        deleteFilesIn(temporaryChunks());
    }

    /** The file with which an operator gives up all chunks. */
    public Path lossFile() {
        return root.resolve(CHUNKS_LOST);
    }

    /** Removes the operator's file after the loss is recorded. */
    public void removeLossFile() throws IOException {
        Files.deleteIfExists(root.resolve(CHUNKS_LOST));
        disk.forceDirectory(root);
    }

    /** Whether chunks/ is missing or has no chunks in it. */
    public boolean hasNoChunkFiles() throws IOException {
        return !Files.isDirectory(chunks())
                || otherFilesIn(chunks()).stream().noneMatch(name -> name.matches("[0-9a-f]{2}"));
    }

    /**
     * Fails the store if the file system was unmounted or wiped while it was running. Missing files would then say nothing about
     * the copies, new files would land below the mount point, and a commit would be lost. It is cheap enough for every write.
     */
    public void checkMounted(FailureLatch failure) throws IOException {
        failure.check();
        Devices before = opened;
        if (before != null
                && !(Files.exists(root.resolve(NodeFile.FILE))
                        && before.equals(devices())
                        && (before.chunks() != null || Files.isDirectory(chunks())))) {
            throw failure.trip("data directory " + root + " has vanished while in use (unmounted or deleted?)", null);
        }
    }

    /** Whether an operator has mounted or linked another disk as chunks/ of this directory. */
    public static boolean keepsChunksElsewhere(Path root) {
        Path chunks = root.resolve(CHUNKS);
        return Files.isSymbolicLink(chunks)
                || (Files.isDirectory(chunks) && !Objects.equals(device(root), device(chunks)));
    }

    private Devices devices() {
        return new Devices(device(root), device(chunks()));
    }

    /** The device number of the directory's file system. It changes when something is mounted or unmounted there. */
    private static @Nullable Object device(Path directory) {
        try {
            return Files.getAttribute(directory, "unix:dev");
        } catch (IOException | UnsupportedOperationException | IllegalArgumentException unknown) {
            return null;
        }
    }

    /** The level that node.json has. 0 while it changes. */
    public int formatLevel() {
        return identity.format();
    }

    public NodeId nodeId() {
        return identity.nodeId();
    }

    public Path root() {
        return root;
    }

    public Path database() {
        return root.resolve(DATABASE);
    }

    public Path chunks() {
        return root.resolve(CHUNKS);
    }

    public Path temporary() {
        return root.resolve(TEMPORARY);
    }

    /** Where chunks are written before they get their names. */
    public Path temporaryChunks() {
        return besideChunks.resolve(TEMPORARY);
    }

    public Path trash() {
        return besideChunks.resolve(TRASH);
    }

    public Path quarantine() {
        return besideChunks.resolve(QUARANTINE);
    }
}
