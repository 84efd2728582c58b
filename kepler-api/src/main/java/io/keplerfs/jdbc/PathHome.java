package io.keplerfs.jdbc;

import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerException;
import io.keplerfs.UnavailableException;
import io.keplerfs.inner.SweptPath;
import io.keplerfs.inner.SweptPath.FirstRows;
import io.keplerfs.inner.UploadPath;
import java.sql.SQLException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Finds out whether this cluster is the home of a path, which means that it has the files of its rows. Thread-safe. */
final class PathHome {
    private static final int SAMPLED_KEYS = 20;

    /** Each of two clusters lacks about half of the files. A smaller share than one in so many is a loss, which the sweep reports. */
    private static final int ONE_MISSING_IN = 3;

    private final SweepSettings settings;
    private final UploadPath path;
    private final UploadTrash places;
    private volatile boolean isKnownAsHome;

    PathHome(SweepSettings settings) {
        this.settings = settings;
        this.path = settings.path();
        this.places = new UploadTrash(settings.cluster(), path, (action, key, cause) -> {});
    }

    /** See {@link SweptPath.Listener#isHome}. */
    boolean isHome() throws KeplerException {
        try {
            return places.hasFile(path)
                    || StoredKeys.ledger(settings).exists()
                    || StoredKeys.home(settings).exists();
        } catch (ForbiddenException cannotSweep) {
            return true; // Its health says so, and it may still be allowed to serve the files.
        }
    }

    /** See {@link SweptPath.Listener#markAsHome}. */
    void markAsHome() throws KeplerException {
        if (!isKnownAsHome && !isHome()) {
            UploadTrash.prepare(settings.cluster(), path);
            StoredKeys.home(settings).add(KeysInUse.of(List.of(path.prefix())));
        }
        isKnownAsHome = true;
    }

    /** See {@link SweptPath.Listener#lacksAllFiles}. */
    boolean lacksAllFiles() throws KeplerException, InterruptedException {
        // Another instance may store the first file during the reading.
        return !isHome() && !firstKeys().isEmpty() && !isHome();
    }

    /** See {@link SweptPath.Listener#compareFirstRows}. Only keys of {@code store} count, because only their files come before the row. */
    FirstRows compareFirstRows() throws KeplerException, InterruptedException {
        Set<String> keys = firstKeys();
        int missing = 0;
        for (String key : keys) {
            missing += UploadPath.isKeyOfStore(key) && !hasFile(key) ? 1 : 0;
        }
        if (keys.isEmpty()) {
            return FirstRows.NONE;
        }
        return missing * ONE_MISSING_IN < keys.size() ? FirstRows.HAVE_THEIR_FILES : FirstRows.NAME_OTHER_FILES;
    }

    /** It lists, because a lookup that finds nothing would wait for this check. */
    private boolean hasFile(String key) throws KeplerException {
        return UploadTrash.hasFile(places.files, key, key::equals)
                || UploadTrash.hasFile(places.trash, key, key::equals);
    }

    /** A table that a migration has yet to create has no rows. */
    private Set<String> firstKeys() throws KeplerException, InterruptedException {
        Set<String> keys = new LinkedHashSet<>();
        try {
            settings.keys().forEach(key -> {
                if (key != null && keys.size() < SAMPLED_KEYS && path.covers(key)) {
                    keys.add(key);
                }
            });
        } catch (KeplerException | InterruptedException failure) {
            throw failure;
        } catch (Exception failure) {
            if (!(failure instanceof SQLException refused && SqlErrors.isMissingTable(refused))) {
                throw new UnavailableException(UploadPath.withoutName(String.valueOf(failure.getMessage())), failure);
            }
        }
        return keys;
    }
}
