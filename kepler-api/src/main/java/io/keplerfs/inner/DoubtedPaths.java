package io.keplerfs.inner;

import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.UnavailableException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps a node or a client from saying that an upload does not exist while its application doubts that the cluster has its files. A read
 * that finds nothing renews the verdict, waits for it, and then fails as the verdict says. Thread-safe.
 */
@NullMarked
public final class DoubtedPaths {
    private final Map<UploadPath, SweptPath.Verdict> verdicts = new ConcurrentHashMap<>();

    /** The result removes the path again. */
    public Runnable add(UploadPath path, SweptPath.Verdict verdict) {
        verdicts.put(path, verdict);
        return () -> verdicts.remove(path, verdict);
    }

    /** Empty if a miss of this file is beyond doubt. */
    public Optional<SweptPath.Verdict> verdictOn(String bucket, String key) {
        for (Map.Entry<UploadPath, SweptPath.Verdict> entry : verdicts.entrySet()) {
            if (!entry.getValue().isFinal() && entry.getKey().covers(bucket, key)) {
                return Optional.of(entry.getValue());
            }
        }
        return Optional.empty();
    }

    /** How much of the time that a read has left it waits for the renewed verdict. */
    public static Duration longestWait(SweptPath.Verdict verdict, Duration left) {
        return verdict.obstacle().isPresent() || left.compareTo(SweptPath.Verdict.PATIENCE) < 0
                ? left
                : SweptPath.Verdict.PATIENCE;
    }

    /** The failure of a read after that wait. */
    public static KeplerException failureOf(NotFoundException missing, SweptPath.Verdict verdict) {
        return verdict.obstacle()
                .<KeplerException>map(UnavailableException::new)
                .orElse(missing);
    }
}
