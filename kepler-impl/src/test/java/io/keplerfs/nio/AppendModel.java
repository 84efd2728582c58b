package io.keplerfs.nio;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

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
import java.util.Set;
import java.util.TreeSet;

/** Processes append lines to one log, and sometimes rotate it by a move. Each line is kept once at most, and whole. */
final class AppendModel implements SharedDirectoryModelTest.Model {
    private final Map<String, String> lines = new HashMap<>();
    private final Set<String> acknowledged = new TreeSet<>();
    private final Set<String> refused = new TreeSet<>();

    @Override
    public List<String> run(FaultyProcesses processes) throws IOException {
        processes.run(4, 8, (root, id, random) -> {
            try {
                if (random.nextInt(5) == 0) {
                    Files.move(root.resolve("log"), root.resolve("log." + id), ATOMIC_MOVE);
                } else {
                    lines.put(id, id + " " + "x".repeat(random.nextInt(4) == 0 ? 70_000 : 10));
                    Files.writeString(root.resolve("log"), lines.get(id) + "\n", CREATE, APPEND);
                    acknowledged.add(id);
                }
            } catch (NoSuchFileException | UnavailableException notDone) {
                refused.add(id);
            } catch (IndeterminateException inDoubt) {
                // The line may be there once.
            }
        });
        Path root = processes.healthyRoot();
        List<String> violations = new ArrayList<>();
        Set<String> found = new HashSet<>();
        for (String name : MoveModel.names(root)) {
            for (String line : Files.readAllLines(root.resolve(name))) {
                String id = line.replaceAll(" .*", "");
                if (!line.equals(lines.get(id))) {
                    violations.add("a line in " + name + " is torn");
                } else if (!found.add(id) || refused.contains(id)) {
                    violations.add("the line " + id + " is there once too often");
                }
            }
        }
        acknowledged.stream()
                .filter(id -> !found.contains(id))
                .forEach(id -> violations.add("the line " + id + " is lost"));
        return violations;
    }
}
