package io.keplerfs.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.DSYNC;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Random;
import java.util.Set;

/** A few calls of one channel, between which another instance changes the file. */
record SharedFileCalls(List<StandardOpenOption> mode, String first, List<Step> steps) {
    enum Step {
        SIZE,
        ADD,
        FORCE,
        CUT_TO_0,
        CUT_TO_4,
        CUT_TO_SIZE,
        CUT_TO_EARLIER_SIZE,
        OTHER_APPENDS,
        OTHER_REWRITES,
        OTHER_REPLACES,
        OTHER_DELETES
    }

    /** @param before the content before the last call */
    record Result(boolean failed, String before, String content) {
        boolean isLike(Result disk) {
            return !failed && content.equals(disk.content);
        }
    }

    private static final List<List<StandardOpenOption>> MODES = List.of(
            List.of(APPEND),
            List.of(APPEND, CREATE),
            List.of(APPEND, DSYNC),
            List.of(WRITE),
            List.of(WRITE, DSYNC),
            List.of(WRITE, READ),
            List.of(WRITE, TRUNCATE_EXISTING));

    static SharedFileCalls draw(Random random) {
        return new SharedFileCalls(
                MODES.get(random.nextInt(MODES.size())),
                random.nextInt(3) == 0 ? "" : "HEAD",
                random.ints(2 + random.nextInt(5), 0, Step.values().length)
                        .mapToObj(i -> Step.values()[i])
                        .toList());
    }

    Result run(Path mine, Path theirs) throws IOException {
        Files.writeString(theirs, first);
        String before = first;
        long size = first.length();
        try (FileChannel channel = FileChannel.open(mine, Set.copyOf(mode))) {
            for (Step step : steps) {
                switch (step) {
                    case SIZE -> size = channel.size();
                    case ADD -> channel.write(UTF_8.encode("ab"));
                    case FORCE -> channel.force(false);
                    case CUT_TO_0 -> channel.truncate(0);
                    case CUT_TO_4 -> channel.truncate(4);
                    case CUT_TO_SIZE -> channel.truncate(channel.size());
                    case CUT_TO_EARLIER_SIZE -> channel.truncate(size);
                    case OTHER_APPENDS -> Files.writeString(theirs, "123", CREATE, APPEND);
                    case OTHER_REWRITES -> Files.writeString(theirs, "R");
                    case OTHER_REPLACES ->
                        Files.move(Files.writeString(theirs.resolveSibling("next"), "MOVED"), theirs, ATOMIC_MOVE);
                    case OTHER_DELETES -> Files.deleteIfExists(theirs);
                }
                before = contentOf(theirs);
            }
        } catch (FileSystemException refused) {
            return new Result(true, before, contentOf(theirs));
        }
        return new Result(false, before, contentOf(theirs));
    }

    private static String contentOf(Path file) throws IOException {
        return Files.exists(file) ? Files.readString(file) : "missing";
    }

    /** The result is that of a disk, or a call has failed and changed nothing, or the manual names the difference. */
    boolean allows(Result bucket, Result disk) {
        if (bucket.failed) {
            return steps.stream().anyMatch(SharedFileCalls::isOfOther) && bucket.content.equals(bucket.before);
        } else if (bucket.isLike(disk)) {
            return true;
        } else if (mode.contains(APPEND)) {
            boolean goesByName = (steps.contains(Step.OTHER_REPLACES) || steps.contains(Step.OTHER_DELETES))
                    && steps.contains(Step.ADD);
            boolean landsLater = isOvertaken()
                    && (steps.contains(Step.OTHER_REWRITES) || bucket.content.length() == disk.content.length());
            return goesByName || landsLater;
        }
        boolean cutsToANumber = steps.contains(Step.CUT_TO_4) || steps.contains(Step.CUT_TO_EARLIER_SIZE);
        boolean keepsItsVersion =
                mode.contains(READ) && cutsToANumber && bucket.content.length() > disk.content.length();
        boolean missesAShrinking = steps.contains(Step.OTHER_REWRITES)
                && steps.contains(Step.SIZE)
                && steps.contains(Step.CUT_TO_EARLIER_SIZE)
                && bucket.content.length() > disk.content.length();
        return keepsItsVersion || missesAShrinking || (mode.contains(TRUNCATE_EXISTING) && isOvertaken());
    }

    /** Whether the other instance acts while the channel has unstored changes. */
    private boolean isOvertaken() {
        boolean hasChanges = mode.contains(TRUNCATE_EXISTING);
        for (Step step : steps) {
            if (hasChanges && isOfOther(step)) {
                return true;
            }
            hasChanges = step != Step.FORCE && !mode.contains(DSYNC) && (hasChanges || step == Step.ADD);
        }
        return false;
    }

    private static boolean isOfOther(Step step) {
        return step.name().startsWith("OTHER");
    }
}
