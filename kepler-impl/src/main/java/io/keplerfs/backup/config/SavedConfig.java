package io.keplerfs.backup.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.io.ByteStreams;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.admin.ConfigBackup.Difference;
import io.keplerfs.backup.config.ApplySteps.Mode;
import io.keplerfs.backup.config.ClusterConfig.BucketConfig;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.restore.InnerConfig;
import io.keplerfs.restore.InnerCopy;
import io.keplerfs.text.FileKinds;
import io.keplerfs.text.TextFile;
import io.keplerfs.text.Words;
import io.keplerfs.values.Target;
import io.keplerfs.work.PrivateAcl;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** Keeps a configuration in a local file, and starts the runs that apply it. */
public record SavedConfig(ClusterConfig config, CopyOpener copies, FollowClock clock, RandomGenerator random)
        implements InnerConfig {

    /** The file is read into memory. The most buckets and keys, each with a few kilobytes of rules, stay below this. */
    private static final int MAX_BYTES = 256 << 20;

    /** Opens the copy of a bucket at a target. */
    public interface CopyOpener {
        InnerCopy open(KeplerCluster cluster, String bucket, Target target) throws IOException;
    }

    public static ClusterConfig load(Path file, String passphrase) throws IOException {
        if (Files.isDirectory(file) || Files.size(file) > MAX_BYTES) {
            throw new InvalidRequestException(
                    file + " is a directory, or too large. Name a file that 'kepler config export' has written");
        }
        try (InputStream in = ByteStreams.limit(Files.newInputStream(file), MAX_BYTES)) {
            // The envelope skips what is no text, and its checksum covers the rest.
            Reader text = new InputStreamReader(in, UTF_8);
            return ConfigJson.CONFIG
                    .parse(ConfigEnvelope.open(text, spellingsOf(passphrase)))
                    .orElseThrow(() -> ConfigEnvelope.damaged("its content is no configuration"));
        } catch (InvalidRequestException refused) {
            throw new InvalidRequestException(file + ": " + refused.getMessage(), refused);
        }
    }

    /** The command exports with the one line of a passphrase file, and a program may export with its whole text. */
    private static List<String> spellingsOf(String passphrase) {
        List<String> lines = TextFile.withoutComments(List.of(passphrase));
        String line = lines.size() == 1 ? lines.get(0) : Words.trim(passphrase);
        return Stream.of(line, passphrase, line + "\n").distinct().toList();
    }

    @Override
    public void write(Path file, String passphrase) throws IOException {
        String text = "KeplerFS configuration of " + createdAt() + ". 'kepler config apply' reads it.\n"
                + ConfigEnvelope.seal(ConfigJson.CONFIG.text(config), passphrase, ConfigEnvelope.ITERATIONS, random);
        if (text.length() > MAX_BYTES) {
            throw new InvalidRequestException(
                    "the configuration has more than " + MAX_BYTES + " bytes. Remove long notes from buckets");
        }
        Path place = Files.exists(file) ? replaceable(file, passphrase) : file.toAbsolutePath();
        Path directory = Objects.requireNonNull(place.getParent()).toRealPath();
        Path draft = PrivateAcl.createTempFile(directory, ".kepler-config");
        try {
            Files.writeString(draft, text, StandardOpenOption.WRITE, StandardOpenOption.SYNC);
            Files.move(draft, place, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(draft);
        }
    }

    /** Returns the path behind any symbolic link. */
    private Path replaceable(Path file, String passphrase) throws IOException {
        String advice = ", so it was not replaced. Choose another name";
        if (!FileKinds.isFile(file)) {
            throw new PreconditionFailedException(file + " is no regular file" + advice);
        }
        try {
            if (Files.size(file) > 0 && !load(file, passphrase).clusterId().equals(config.clusterId())) {
                throw new PreconditionFailedException(file + " has the configuration of another cluster" + advice);
            }
        } catch (InvalidRequestException unreadable) {
            PreconditionFailedException refusal =
                    new PreconditionFailedException(file + " is no configuration that this passphrase opens" + advice);
            refusal.addSuppressed(unreadable);
            throw refusal;
        }
        return file.toRealPath();
    }

    @Override
    public Instant createdAt() {
        return config.createdAt();
    }

    @Override
    public List<String> buckets() {
        return config.buckets().stream().map(BucketConfig::name).toList();
    }

    @Override
    public List<String> accessKeyIds() {
        return config.keys().stream().map(one -> one.key().id()).toList();
    }

    @Override
    public List<Difference> preview(KeplerCluster cluster, ApplyOptions options) throws IOException {
        return ConfigApply.run(this, cluster, options, new ApplySteps(Mode.PREVIEW, unheard -> {}))
                .differences();
    }

    @Override
    public List<Difference> compare(KeplerCluster cluster, ApplyOptions options) throws IOException {
        return run(cluster, options, true, unheard -> {}).differences();
    }

    @Override
    public List<Difference> apply(KeplerCluster cluster, ApplyOptions options, Consumer<Difference> listener)
            throws IOException {
        return run(cluster, options, false, listener).differences();
    }

    @Override
    public Applied run(KeplerCluster cluster, ApplyOptions options, boolean isDryRun, Consumer<Difference> listener)
            throws IOException {
        return ConfigApply.run(this, cluster, options, new ApplySteps(isDryRun ? Mode.DRY_RUN : Mode.APPLY, listener));
    }

    @Override
    public String toString() {
        return "ConfigBackup[" + createdAt() + "]";
    }
}
