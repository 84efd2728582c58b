package io.keplerfs.nio;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import io.keplerfs.IndeterminateException;
import io.keplerfs.UnavailableException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Workers claim the files of an inbox by moves and consume them. Others publish versions of one file. */
final class MoveModel implements SharedDirectoryModelTest.Model {
    private static final int FILES = 8;

    private final List<String> violations = new ArrayList<>();
    private final Map<String, String> winners = new HashMap<>();
    private final Set<String> targetsOfLosers = new HashSet<>();
    private final Set<String> consumed = new HashSet<>();
    private final Set<String> maybeConsumed = new HashSet<>();

    /** The publications that have returned, failed or crashed. */
    private final Set<String> ended = new HashSet<>();

    /** Those that had ended before a successful one began. */
    private final Set<String> outdated = new HashSet<>();

    @Override
    public List<String> run(FaultyProcesses processes) throws IOException {
        Path root = processes.healthyRoot();
        for (String directory : List.of("in", "work", "site")) {
            Files.createDirectory(root.resolve(directory));
        }
        for (int number = 0; number < FILES; number++) {
            Files.writeString(root.resolve("in/f" + number), contentOf("f" + number));
        }
        processes.run(4, 14, (own, id, random) -> {
            try {
                switch (random.nextInt(6)) {
                    case 0, 1 -> claim(own, id, random);
                    case 2, 3 -> consume(own, random);
                    case 4 -> publish(own, id);
                    default -> readPublished(own);
                }
            } catch (IndeterminateException | UnavailableException allowed) {
                // The checks at the end cover every outcome of such a call.
            }
        });
        checkEnd(root);
        return violations;
    }

    /** Every second file needs chunks. */
    private static String contentOf(String name) {
        return (name + " ").repeat(name.hashCode() % 2 == 0 ? 1 : 15_000);
    }

    private void claim(Path root, String id, Random random) throws IOException {
        List<String> waiting = names(root.resolve("in"));
        if (waiting.isEmpty()) {
            return;
        }
        String name = waiting.get(random.nextInt(Math.min(2, waiting.size())));
        String target = name + "." + id;
        try {
            Files.move(root.resolve("in/" + name), root.resolve("work/" + target), ATOMIC_MOVE);
            expect(winners.put(name, target) == null, name + " was claimed twice");
        } catch (NoSuchFileException lost) {
            targetsOfLosers.add(target);
        }
    }

    private void consume(Path root, Random random) throws IOException {
        List<String> claimed = names(root.resolve("work"));
        if (claimed.isEmpty()) {
            return;
        }
        String target = claimed.get(random.nextInt(claimed.size()));
        String name = sourceOf(target);
        if (random.nextBoolean()) {
            expect(
                    !names(root.resolve("in")).contains(name),
                    name + " is still there, although " + target + " was seen");
        }
        maybeConsumed.add(target);
        if (Files.deleteIfExists(root.resolve("work/" + target))) {
            expect(consumed.add(name), name + " was consumed twice");
        }
    }

    private void publish(Path root, String id) throws IOException {
        Set<String> earlier = Set.copyOf(ended);
        try {
            Files.move(
                    Files.writeString(root.resolve("site/" + id), contentOf(id)),
                    root.resolve("site/index"),
                    ATOMIC_MOVE);
            outdated.addAll(earlier);
        } finally {
            ended.add(id);
        }
    }

    private void readPublished(Path root) throws IOException {
        Set<String> tooOld = Set.copyOf(outdated);
        if (names(root.resolve("site")).contains("index")) {
            String content = Files.readString(root.resolve("site/index"));
            String id = content.substring(0, content.indexOf(' '));
            expect(content.equals(contentOf(id)), "the publication " + id + " is torn");
            expect(!tooOld.contains(id), "the publication " + id + " has replaced a later one");
        }
    }

    private void checkEnd(Path root) throws IOException {
        List<String> waiting = names(root.resolve("in"));
        List<String> claimed = names(root.resolve("work"));
        Set<String> seen = new TreeSet<>(claimed);
        seen.addAll(maybeConsumed);
        for (int number = 0; number < FILES; number++) {
            String name = "f" + number;
            List<String> targets = seen.stream()
                    .filter(target -> sourceOf(target).equals(name))
                    .toList();
            expect(
                    targets.size() + (waiting.contains(name) ? 1 : 0) == 1,
                    name + " went to " + targets + ", and " + waiting + " wait");
            expect(!winners.containsKey(name) || targets.contains(winners.get(name)), name + " is not with its winner");
            expect(targets.stream().noneMatch(targetsOfLosers::contains), "a loser has left a copy of " + name);
        }
        for (String target : claimed) {
            expect(!consumed.contains(sourceOf(target)), target + " has come back");
            expect(
                    Files.readString(root.resolve("work/" + target)).equals(contentOf(sourceOf(target))),
                    target + " is torn");
        }
        readPublished(root);
    }

    private static String sourceOf(String target) {
        return target.substring(0, target.indexOf('.'));
    }

    static List<String> names(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.map(entry -> entry.getFileName().toString()).sorted().toList();
        }
    }

    private void expect(boolean holds, String violation) {
        if (!holds) {
            violations.add(violation);
        }
    }
}
