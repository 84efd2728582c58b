package io.keplerfs.sim.pool;

import com.google.common.reflect.Reflection;
import io.keplerfs.Bucket;
import io.keplerfs.Change;
import io.keplerfs.ChangePage;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.FileVersion;
import io.keplerfs.GetOptions;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.PartUpload;
import io.keplerfs.PartUploads;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.VersionPage;
import io.keplerfs.Versions;
import io.keplerfs.base.async.Times;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a bucket as an application does that gives each tenant a folder. It adds the folder to each key, takes it from each result, and
 * limits the timeout of each call that has one. It knows only the public interfaces, and passes cursors and tags on unread.
 */
public final class Tenant {
    static final String FOLDER = "tenant/";

    static final Duration LIMIT = Duration.ofSeconds(15);
    private static final List<Class<?>> HANDLES =
            List.of(Versions.class, PartUploads.class, PartUpload.class, FileSnapshot.class);

    private Tenant() {}

    public static Bucket of(Bucket bucket) {
        return wrap(Bucket.class, bucket);
    }

    /** It implements the abstract methods. The others keep their defaults. */
    private static <T> T wrap(Class<T> type, Object real) {
        return Reflection.newProxy(type, (self, method, given) -> {
            if (method.isDefault()) {
                return InvocationHandler.invokeDefault(self, method, given);
            }
            Object[] arguments = given == null ? new Object[0] : given;
            for (int at = 0; at < arguments.length; at++) {
                arguments[at] = at == 0 && arguments[0] instanceof String key ? FOLDER + key : argument(arguments[at]);
            }
            try {
                return result(method.invoke(real, arguments));
            } catch (InvocationTargetException failed) {
                throw Objects.requireNonNull(failed.getCause());
            }
        });
    }

    private static Object argument(Object given) {
        if (given instanceof PutOptions options) {
            return options.withTimeout(Times.min(options.timeout(), LIMIT));
        } else if (given instanceof DeleteOptions options) {
            return options.withTimeout(Times.min(options.timeout(), LIMIT));
        } else if (given instanceof GetOptions options) {
            return options.withTimeout(Times.min(options.timeout(), LIMIT));
        } else if (given instanceof ListOptions asked) {
            ListOptions plain = ListOptions.prefix(FOLDER + asked.prefix()).withPageSize(asked.pageSize());
            ListOptions options = asked.delimiter().map(plain::withDelimiter).orElse(plain);
            return asked.after().map(key -> options.withAfter(FOLDER + key)).orElse(options);
        } else if (given instanceof Piece piece) {
            return new Piece(piece.bucket(), FOLDER + piece.key(), piece.version(), piece.offset(), piece.length());
        } else if (given instanceof FileInfo file) {
            return renamed(file, FOLDER + file.key());
        }
        return given instanceof List<?> all ? all.stream().map(Tenant::argument).toList() : given;
    }

    private static @Nullable Object result(@Nullable Object real) {
        if (real instanceof CompletableFuture<?> future) {
            return future.thenApply(Tenant::result);
        } else if (real instanceof Optional<?> optional) {
            return optional.map(Tenant::result);
        } else if (real instanceof FileInfo file) {
            return inside(file);
        } else if (real instanceof FileVersion version) {
            return inside(version);
        } else if (real instanceof ListPage page) {
            return new ListPage(
                    page.files().stream().map(Tenant::inside).toList(),
                    page.commonPrefixes().stream().map(Tenant::inside).toList(),
                    page.next().map(Tenant::inside));
        } else if (real instanceof VersionPage page) {
            return new VersionPage(
                    page.versions().stream().map(Tenant::inside).toList(),
                    page.commonPrefixes().stream().map(Tenant::inside).toList(),
                    page.next().map(Tenant::inside),
                    page.nextVersion());
        } else if (real instanceof ChangePage page) {
            List<Change> own = page.changes().stream()
                    .filter(change -> change.key().startsWith(FOLDER))
                    .map(Tenant::inside)
                    .toList();
            return new ChangePage(own, page.cursor(), page.more(), page.caughtUpAt());
        }
        return HANDLES.stream()
                .filter(type -> type.isInstance(real))
                .findFirst()
                .<Object>map(type -> wrap(type, Objects.requireNonNull(real)))
                .orElse(real);
    }

    private static String inside(String key) {
        return key.substring(FOLDER.length());
    }

    private static FileInfo inside(FileInfo file) {
        return renamed(file, inside(file.key()));
    }

    private static FileVersion inside(FileVersion version) {
        return new FileVersion(inside(version.file()), version.marker(), version.newest());
    }

    private static Change inside(Change change) {
        return new Change(
                inside(change.key()),
                change.version(),
                change.deleted(),
                change.cursor(),
                change.newestSince(),
                change.edited());
    }

    private static FileInfo renamed(FileInfo file, String key) {
        return new FileInfo(
                file.bucket(),
                key,
                file.sizeBytes(),
                file.version(),
                file.contentType(),
                file.metadata(),
                file.modifiedAt(),
                file.receipt(),
                file.notes(),
                file.versioned(),
                file.fileId());
    }
}
