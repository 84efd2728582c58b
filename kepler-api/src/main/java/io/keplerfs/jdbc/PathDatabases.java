package io.keplerfs.jdbc;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import java.lang.System.Logger.Level;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Notices that sweepers with different databases are at work on one path, as when staging uses the folder of production. Each would take the
 * files of the other for unused.
 *
 * <p>A path cannot belong to one database for good, because nothing tells a restored database from a copy for staging. But a restored one
 * takes the place of its original, and a copy runs beside it. So each sweeper keeps a <i>mark</i> fresh, and no sweep removes anything
 * while another database has a fresh one. A mark is the empty file {@code STATE_KEY/database/HASH} in the trash. Its note {@code databases}
 * has one {@linkplain QuerySession#databaseName name} in each line, and {@code trash} has the time at which the trash was created.
 */
record PathDatabases(SweepSettings settings) {
    private static final String DATABASES = "databases";
    private static final String TRASH = "trash";
    private static final String CONTESTED = "contested";

    /** A mark lasts for over a minute, however short {@code after} is. */
    private static final Duration SHORTEST_PERIOD = SweepState.MINUTE.dividedBy(2);

    private static final System.Logger log = System.getLogger(UploadSweeper.class.getName());

    /** How often each instance must call {@link #renew}, because others may get all turns to sweep. */
    Duration period() {
        Duration half = settings.after().dividedBy(2);
        return half.compareTo(SHORTEST_PERIOD) > 0 ? half : SHORTEST_PERIOD;
    }

    /** Asks the databases for their names, and stores the mark. Returns whether both have succeeded. */
    boolean renew() {
        return askForNames() && mark();
    }

    private boolean askForNames() {
        try {
            for (KeyQuery query : JoinedKeys.queriesOf(settings.keys())) {
                query.check();
            }
            return true;
        } catch (SQLException | RuntimeException failure) {
            log.log(Level.DEBUG, "the database of " + settings.path() + " does not tell its name: " + failure);
            return false;
        }
    }

    /** Adds the names to the notes of an erasure order, and whether another database has a fresh mark. */
    Notes addTo(Notes notes, Instant now) throws KeplerException {
        boolean isContested;
        try {
            for (KeyQuery query : JoinedKeys.queriesOf(settings.keys())) {
                query.learnDatabaseName();
            }
            isContested = obstacle(now, /* isDryRun= */ true).isPresent();
            if (isContested) {
                // The other name may be the new one of this very database.
                for (KeyQuery query : JoinedKeys.queriesOf(settings.keys())) {
                    query.askForDatabaseName();
                }
            }
        } catch (SQLException failure) {
            throw new UnavailableException(
                    "no erasure was ordered, because the database of " + settings.path() + " does not tell its name: "
                            + failure.getMessage(),
                    failure);
        }
        Set<String> own = names();
        Notes named = own.isEmpty() ? notes : notes.with(DATABASES, String.join("\n", own));
        return isContested ? named.with(CONTESTED, "true") : named;
    }

    /** An order of the only database of its path passes to the successor of that database, as after an upgrade of its server. */
    boolean mayCarryOut(FileInfo order) {
        return note(order, CONTESTED).isEmpty() || includesThoseOf(order);
    }

    /** Whether this sweeper reads each database that an order names. */
    boolean includesThoseOf(FileInfo order) {
        if (note(order, DATABASES).isEmpty()) {
            return true;
        }
        return (!names().isEmpty() || askForNames()) && names().containsAll(namesIn(order));
    }

    private static Set<String> namesIn(FileInfo file) {
        return new TreeSet<>(List.of(note(file, DATABASES).split("\n", -1)));
    }

    /** Stores the mark with the names that the last queries have found. It does not fail, or a full trash would keep a sweep from emptying it. */
    boolean mark() {
        Set<String> own = names();
        try {
            if (!own.isEmpty()) {
                Notes notes = Notes.NONE
                        .with("prefix", settings.path().prefix())
                        .with("after", Long.toString(settings.after().toMillis()))
                        .with(DATABASES, String.join("\n", own))
                        .with(TRASH, creationOfTrash());
                var unused = trash().put(
                                folder() + StoredKeys.hash(own.toString()),
                                new byte[0],
                                PutOptions.defaults().withNotes(notes));
            }
            return haveAllAnswered();
        } catch (KeplerException failure) {
            log.log(Level.DEBUG, "the database of " + settings.path() + " has no fresh mark: " + failure);
            return false;
        }
    }

    /**
     * Says why a sweep must remove nothing. Call it after the keys were read. A release may add or drop a further query, so databases count as
     * others only if neither side has them all. A mark that a restore has brought into this cluster means nothing.
     */
    Optional<String> obstacle(Instant now, boolean isDryRun) throws KeplerException {
        if (!haveAllAnswered()) {
            return Optional.of("the database has not told its name, so it may be that of another environment");
        }
        Set<String> own = names();
        List<FileInfo> marks = own.isEmpty() ? List.of() : StoredKeys.list(trash(), folder());
        String creation = marks.isEmpty() ? "" : creationOfTrash();
        Optional<String> obstacle = Optional.empty();
        List<FileInfo> expired = new ArrayList<>();
        boolean isMarked = false;
        for (FileInfo mark : marks) {
            Set<String> its = namesIn(mark);
            if (!SweepState.isAlive(mark, now) || !note(mark, TRASH).equals(creation)) {
                expired.add(mark);
            } else if (its.equals(own)) {
                isMarked = SweepState.isRecent(mark.modifiedAt(), period(), now);
            } else if (!its.containsAll(own) && !own.containsAll(its)) {
                obstacle = Optional.of(describe(own, its, mark));
            }
        }
        if (!isDryRun) {
            var unusedErased =
                    new UploadTrash(settings.cluster(), settings.path(), (action, key, cause) -> {}).erase(expired);
            if (!isMarked) {
                var unused = mark();
            }
        }
        return obstacle;
    }

    private boolean haveAllAnswered() {
        return JoinedKeys.queriesOf(settings.keys()).stream().allMatch(KeyQuery::hasAnswered);
    }

    private String describe(Set<String> own, Set<String> other, FileInfo mark) {
        return "the databases " + own + " and " + other + " both sweep " + settings.path()
                + ", so each would remove the files of the other. Give each environment its own cluster or folder. If "
                + other
                + " is no longer in use, delete the file " + mark.bucket() + "/" + mark.key()
                + ", or wait for twice its time between sweeps";
    }

    /** As the last queries have found them. A function has none. */
    private Set<String> names() {
        Set<String> names = new TreeSet<>();
        JoinedKeys.queriesOf(settings.keys())
                .forEach(query -> query.databaseName().ifPresent(names::add));
        return names;
    }

    private String creationOfTrash() throws KeplerException {
        return settings.cluster()
                .bucketInfo(settings.path().trash())
                .createdAt()
                .toString();
    }

    private String folder() {
        return settings.path().stateKey() + "/database/";
    }

    private Bucket trash() {
        return settings.cluster().bucket(settings.path().trash());
    }

    private static String note(FileInfo mark, String name) {
        return mark.notes().pairs().getOrDefault(name, "");
    }
}
