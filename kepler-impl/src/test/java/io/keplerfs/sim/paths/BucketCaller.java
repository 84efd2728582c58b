package io.keplerfs.sim.paths;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Deletion;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.admin.Quota;
import io.keplerfs.files.expiry.WriteTimes;
import io.keplerfs.sim.EarlyExpiry;
import io.keplerfs.sim.paths.Call.Kind;
import io.keplerfs.sim.paths.Call.Outcome;
import io.keplerfs.text.ReservedKeys;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.BiFunction;

/** Changes the keys of a round past the file system, as other programs and the cluster itself do. */
final class BucketCaller extends Caller {
    enum Job {
        PUT,
        DELETE,
        /** Deletes the keys that a local copy of the files lacks, as {@code aws s3 sync --delete} does. */
        SWEEP,
        /** Removes a delete marker. */
        UNDELETE,
        EXPIRE,
        /** Sets a quota that leaves no room, and removes it a moment later. */
        QUOTA
    }

    private final Bucket bucket;
    private final KeplerCluster cluster;

    BucketCaller(String name, Round round, CallerProcess process, SplittableRandom random) {
        super(name, round, process, random);
        bucket = process.bucket;
        cluster = process.connection.cluster();
    }

    @Override
    void act() throws IOException {
        String file = anyOf(round.files);
        switch (anyOf(round.bucketJobs)) {
            case PUT -> put(file);
            case DELETE -> delete(file);
            case SWEEP -> sweep();
            case UNDELETE -> undelete(file);
            case EXPIRE -> expire();
            case QUOTA -> fill();
        }
    }

    private String keyOf(String name) {
        return round.directory + "/" + name;
    }

    void put(String file) {
        String content = round.newContent();
        change(
                Kind.OTHER,
                file,
                "Bucket.put " + file + " " + content,
                (model, call) -> model.putKey(call, content),
                () -> bucket.put(keyOf(file), content.getBytes(UTF_8)));
    }

    void delete(String file) {
        change(
                Kind.REMOVES_DIRECTORY,
                file,
                "Bucket.delete " + file,
                DirectoryModel::deleteKey,
                () -> bucket.delete(keyOf(file)));
    }

    private void sweep() throws KeplerException {
        for (FileInfo file :
                bucket.listPage(ListOptions.prefix(ReservedKeys.DIRECTORY)).files()) {
            change(Kind.SWEEPS, "", "sweep " + file.key(), (model, call) -> List.of(), () -> bucket.delete(file.key()));
        }
        String directory = anyOf(round.directories);
        if (random.nextInt(3) == 0) {
            change(
                    Kind.REMOVES_DIRECTORY,
                    directory,
                    "sweep " + directory + "/",
                    DirectoryModel::deleteMarkerOfDirectory,
                    () -> bucket.delete(keyOf(directory) + "/"));
        }
    }

    private void undelete(String file) throws IOException {
        List<FileVersion> newestFirst = bucket.versions()
                .listPage(ListOptions.prefix(keyOf(file)), Optional.empty())
                .versions();
        if (newestFirst.size() < 2
                || !newestFirst.get(0).marker()
                || newestFirst.get(1).marker()) {
            return;
        }
        FileInfo marker = newestFirst.get(0).file();
        String content = new String(
                bucket
                        .versions()
                        .snapshot(marker.key(), newestFirst.get(1).file().version(), GetOptions.defaults())
                        .stream()
                        .readAllBytes(),
                UTF_8);
        ifCarriedOut(
                Kind.OTHER,
                file,
                "remove the delete marker of " + file + " " + content,
                (model, call) -> model.undelete(call, content),
                () -> bucket.versions()
                        .delete(marker.key(), marker.version(), DeleteOptions.ifMatch(marker.etag()))
                        .isPresent());
    }

    private interface Attempt {
        boolean isCarriedOut() throws KeplerException;
    }

    /** Records a conditional call, which has no effect if somebody else was faster. */
    private void ifCarriedOut(
            Kind kind,
            String file,
            String text,
            BiFunction<DirectoryModel, Call, List<DirectoryModel.Rule>> rules,
            Attempt attempt) {
        Call call = record(kind, file, text, rules, () -> {
            try {
                return attempt.isCarriedOut() ? "" : "too late";
            } catch (PreconditionFailedException overtaken) {
                return "too late";
            }
        });
        if (!call.result.value().isEmpty()) {
            call.result = Call.Result.of(Outcome.REFUSED);
        }
    }

    private void expire() throws KeplerException {
        Optional<WriteTimes> times = process.connection.times();
        if (times.isPresent()) {
            EarlyExpiry.round(cluster, times.get(), bucket, keyOf(""), this::expire);
        }
    }

    /** The model has no rule that lets a directory expire. So the next caller that misses one is a violation. */
    private void expire(Deletion deletion) {
        String name = deletion.key().substring(keyOf("").length());
        boolean isFile = Round.FILES.contains(name);
        ifCarriedOut(
                Kind.REMOVES_DIRECTORY,
                name,
                "expire /" + name,
                (model, call) -> isFile ? model.deleteKey(call) : List.of(),
                () -> deleteIfPresent(deletion));
    }

    /** The condition on the notes of a file reports a missing file as such. The walk of a node takes that for a lost race. */
    private boolean deleteIfPresent(Deletion deletion) throws KeplerException {
        try {
            return bucket.delete(deletion.key(), deletion.options());
        } catch (NotFoundException overtaken) {
            return false;
        }
    }

    private void fill() throws KeplerException {
        try {
            process.connection
                    .quotas()
                    .set(bucket.name(), random.nextBoolean() ? Quota.NONE.withFiles(1) : Quota.NONE.withBytes(1));
            pause(Duration.ofMillis(random.nextInt(500)));
        } finally {
            process.connection.quotas().set(bucket.name(), Quota.NONE);
        }
    }
}
