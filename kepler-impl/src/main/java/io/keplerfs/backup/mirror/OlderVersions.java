package io.keplerfs.backup.mirror;

import com.google.common.collect.Lists;
import io.keplerfs.CorruptFileException;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.backup.site.CheckedStream;
import io.keplerfs.backup.site.Fingerprint;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.VersionList;
import io.keplerfs.backup.site.VersionList.Line;
import io.keplerfs.backup.site.VersionStamp;
import io.keplerfs.follow.targets.KeyRefusedException;
import io.keplerfs.inner.KeyState;
import io.keplerfs.restore.UserFiles;
import io.keplerfs.text.Excerpt;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Makes the {@link VersionList} of one key at the site equal to the source. It runs before the current copy is replaced or deleted, so
 * the site never lacks a version that it has had. It is safe beside other writers:
 *
 * <ol>
 *   <li>It looks at the site, and then reads the source. So a copy that the source lacks is of a version that was removed.
 *   <li>It sends the copies that are missing or have other notes. They exist only beside a list, through which they are found again.
 *   <li>It writes the list, on condition that this is still as it was.
 *   <li>It deletes the copies of removed versions, and repeats if the source has changed meanwhile.
 * </ol>
 */
record OlderVersions(Site site, KnownNames names, ClaimGuard guard, Sender sender) {
    /** Of several writers of a list, one succeeds in each round, and mostly does the work of the others too. */
    private static final int MOST_ROUNDS = 8;

    /** Writes the copies of older versions. */
    interface Sender {
        /** Reads the state of a key, and fails as the read of a file does. */
        KeyState stateOf(String key) throws IOException;

        /** Returns the bytes that it has sent. */
        long send(String name, Optional<Site.Entry> copy, FileInfo version, VersionStamp stamp) throws IOException;
    }

    /**
     * What a call has left at the site.
     *
     * @param isObsolete whether the list is to be {@linkplain #deleteList deleted} when the current copy has gone
     */
    record Result(OptionalLong token, boolean hasList, boolean isObsolete, long sentBytes) {
        VersionStamp stampOf(FileInfo current) {
            return VersionStamp.of(current, token, hasList);
        }
    }

    /** A token never falls, but a node that does not own the key may not learn it after a put without a token. */
    private static OptionalLong tokenOf(KeyState state, Optional<Site.Entry> currentCopy) {
        OptionalLong known = currentCopy
                .flatMap(Site.Entry::origin)
                .flatMap(Origin::stamp)
                .map(VersionStamp::token)
                .orElse(OptionalLong.empty());
        return VersionStamp.highest(state.token(), known);
    }

    /** @param currentCopy the copy that the caller is about to replace or delete */
    Result send(String key, Optional<Site.Entry> currentCopy) throws IOException {
        KeyState state = sender.stateOf(key);
        if (!needsList(state) && (!state.keepsVersions() || names.lacks(VersionList.nameOf(key)))) {
            return new Result(tokenOf(state, currentCopy), false, false, 0);
        }
        long sentBytes = 0;
        for (int round = 1; ; round++) {
            try {
                Optional<Site.Entry> stored = site.stat(VersionList.nameOf(key), Optional.empty());
                if (stored.isEmpty() && !needsList(state)) {
                    return new Result(tokenOf(state, currentCopy), false, false, sentBytes);
                }
                Set<String> copies = stored.isEmpty() ? Set.of() : copiesOf(key);
                state = sender.stateOf(key);
                sentBytes += update(key, state, tokenOf(state, currentCopy), stored, copies);

                KeyState later = sender.stateOf(key);
                if (later.equals(state) || round == MOST_ROUNDS) {
                    boolean isObsolete =
                            state.versions().isEmpty() && state.token().isEmpty();
                    return new Result(tokenOf(state, currentCopy), true, isObsolete, sentBytes);
                }
                state = later;
            } catch (PreconditionFailedException otherWriter) {
                if (round == MOST_ROUNDS) {
                    throw new KeyRefusedException(
                            "somebody else keeps changing the versions of '" + Excerpt.of(key) + "' at the target",
                            otherWriter);
                }
            }
        }
    }

    private static boolean needsList(KeyState state) {
        return state.current().isPresent()
                ? worthKeeping(state).size() > 1
                : !state.versions().isEmpty() || state.token().isPresent();
    }

    /** Each renewal of a lock is a version, and a restore writes a lock anew. */
    private static List<FileVersion> worthKeeping(KeyState state) {
        return state.versions().stream()
                .filter(version -> version.newest()
                        || !UserFiles.isLock(
                                version.file().sizeBytes(), version.file().metadata()))
                .toList();
    }

    private Set<String> copiesOf(String key) throws IOException {
        Set<String> names = new HashSet<>();
        Site.forEach(
                next -> site.listBelow(VersionList.folderOfCopies(key), false, next), copy -> names.add(copy.key()));
        return names;
    }

    /** Returns the bytes that it has sent. */
    private long update(String key, KeyState state, OptionalLong token, Optional<Site.Entry> stored, Set<String> copies)
            throws IOException {
        Optional<VersionId> current = state.current().map(FileInfo::version);
        List<FileVersion> listed = Lists.reverse(worthKeeping(state)).stream()
                .filter(version ->
                        !current.equals(Optional.of(version.file().version())) || copies.contains(nameOf(version)))
                .toList();
        VersionList wanted = new VersionList(
                key,
                current,
                token.stream().boxed().findAny(),
                listed.stream().map(Line::of).toList());
        boolean isEqual = stored.flatMap(Site.Entry::origin)
                .map(Origin::sha256)
                .equals(Optional.of(CheckedStream.sha256(wanted.toContent())));
        Set<Line> known = new HashSet<>(isEqual ? wanted.lines() : linesIn(stored));
        List<FileVersion> due = listed.stream()
                .filter(version -> !version.marker())
                .filter(version -> !copies.contains(nameOf(version)) || !known.contains(Line.of(version)))
                .toList();

        Optional<Site.Entry> seen = stored.isEmpty() && !due.isEmpty() ? begin(key) : stored;
        long sentBytes = 0;
        for (FileVersion version : due) {
            String name = nameOf(version);
            Optional<Site.Entry> copy = copies.contains(name) ? site.stat(name, Optional.empty()) : Optional.empty();
            sentBytes +=
                    sender.send(name, copy, version.file(), Line.of(version).stamp());
        }
        if (!isEqual) {
            write(wanted, seen);
        }

        Set<String> removed = new HashSet<>(copies);
        listed.forEach(version -> removed.remove(nameOf(version)));
        for (String name : removed.stream().sorted().toList()) {
            delete(site.stat(name, Optional.empty()));
        }
        return sentBytes;
    }

    private static String nameOf(FileVersion version) {
        return VersionList.nameOfCopy(version.file().key(), version.file().version());
    }

    /** A list that is damaged counts as empty, so each copy is checked. */
    private List<Line> linesIn(Optional<Site.Entry> stored) throws IOException {
        try {
            return stored.isEmpty()
                    ? List.of()
                    : VersionList.read(stored.get(), site.open(stored.get())).lines();
        } catch (CorruptFileException damaged) {
            return List.of();
        }
    }

    /** Writes an empty list. Its entry is read after the source, so it must still be that list. */
    private Optional<Site.Entry> begin(String key) throws IOException {
        Origin written = write(VersionList.empty(key), Optional.empty());
        Optional<Site.Entry> found = site.stat(VersionList.nameOf(key), Optional.empty());
        if (!found.flatMap(Site.Entry::origin).map(Origin::sha256).equals(Optional.of(written.sha256()))) {
            throw new PreconditionFailedException("another node has written the list of versions");
        }
        return found;
    }

    private Origin write(VersionList list, Optional<Site.Entry> seen) throws IOException {
        if (seen.isPresent()) {
            guard.requireNotNewer(seen.get());
        }
        Site.Content content = list.toContent();
        Origin origin = new Origin(
                Fingerprint.of(content.description()), CheckedStream.sha256(content), Instant.EPOCH, guard.mark());
        guard.requireUnpromoted();
        guard.requireRunning();
        names.add(VersionList.nameOf(list.key()));
        site.put(VersionList.nameOf(list.key()), origin, content, seen.map(Site.Entry::etag));
        return origin;
    }

    /** Deletes the list of a key that has nothing left. */
    void deleteList(String key) throws IOException {
        Optional<Site.Entry> stored = site.stat(VersionList.nameOf(key), Optional.empty());
        KeyState state = sender.stateOf(key);
        if (state.versions().isEmpty() && state.token().isEmpty()) {
            try {
                delete(stored);
            } catch (PreconditionFailedException otherWriter) {
                // The key has been written again.
            }
        }
    }

    private void delete(Optional<Site.Entry> entry) throws IOException {
        if (entry.isPresent()) {
            guard.requireNotNewer(entry.get());
            guard.requireRunning();
            site.delete(entry.get().key(), entry.get().etag());
        }
    }

    /** The key of an object that is a list. Empty for any other object, and for a list that is gone or damaged. */
    static Optional<String> keyOfList(Site site, String name) throws IOException {
        try {
            Optional<Site.Opened> list = name.startsWith(VersionList.LISTS) ? site.openSmall(name) : Optional.empty();
            return list.isEmpty()
                    ? Optional.empty()
                    : Optional.of(
                            VersionList.read(list.get().entry(), list.get().content())
                                    .key());
        } catch (CorruptFileException | PreconditionFailedException unreadable) {
            return Optional.empty();
        }
    }
}
