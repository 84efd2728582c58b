package io.keplerfs.follow.targets;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.gson.JsonParseException;
import io.keplerfs.text.TextFile;
import io.keplerfs.values.Target;
import io.keplerfs.values.TargetCredentials;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives targets the credentials that their file has now. It reads the file for each request, which costs far less than the request, and
 * does not depend on the resolution of file times. A file that is missing or half written leaves the last credentials in use. Thread-safe.
 */
final class WatchedTargetsFile {
    private static final Logger log = LoggerFactory.getLogger(WatchedTargetsFile.class);

    private final Path file;
    private final List<Target> atStart;

    @GuardedBy("this")
    private final Map<String, TargetCredentials> credentials = new HashMap<>();

    @GuardedBy("this")
    private String lastText = "";

    @GuardedBy("this")
    private String lastProblem = "";

    WatchedTargetsFile(Path file, List<Target> atStart) {
        this.file = file;
        this.atStart = atStart;
    }

    /** The targets of the start, whose credentials follow the file. */
    List<Target> targets() {
        return atStart.stream()
                .map(target ->
                        target.usesAwsCredentials() ? target : target.withCredentials(() -> credentialsOf(target)))
                .toList();
    }

    private synchronized TargetCredentials credentialsOf(Target target) {
        try {
            String text = TextFile.read(file);
            if (!text.equals(lastText)) {
                List<Target> now = TargetsFile.parse(text);
                atStart.forEach(started -> update(started, now));
                lastText = text;
            }
            lastProblem = "";
        } catch (IOException | JsonParseException | IllegalArgumentException unusable) {
            String problem = unusable.toString();
            if (!problem.equals(lastProblem) && !Thread.currentThread().isInterrupted()) {
                log.warn("targets keep their last credentials, because {} cannot be used: {}", file, problem);
                lastProblem = problem;
            }
        }
        return credentials.getOrDefault(target.name(), target.credentials());
    }

    /** Credentials that are meant for another address must never go to the old one. */
    @GuardedBy("this")
    private void update(Target started, List<Target> now) {
        for (Target target : now) {
            if (target.name().equals(started.name())
                    && target.usesAwsCredentials() == started.usesAwsCredentials()
                    && target.kind() == started.kind()
                    && target.urls().equals(started.urls())) {
                if (!target.credentials().equals(credentials.getOrDefault(target.name(), started.credentials()))) {
                    log.info("target {} has new credentials. Changes of its other fields need a restart", started);
                }
                credentials.put(target.name(), target.credentials());
                return;
            }
        }
        log.warn(
                "{} lacks target {} or has another url or source of credentials for it. It stays as it is until a restart",
                file,
                started);
    }
}
