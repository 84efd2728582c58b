package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.MergeAdvice;
import io.keplerfs.cli.daemon.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs the commands of docs/operating/recovery.md as they stand there. Only the ports are those of the test. */
final class RecoveryPage implements AutoCloseable {
    private static final Path PAGE = Path.of("..", "docs", "operating", "recovery.md");
    private static final Pattern NODE =
            Pattern.compile("NODE_ID=(\\S+) DATA_DIR=(\\S+)(?: HTTP_PORT=3009)? kepler node");

    private final Path home;
    private final Daemons daemons;
    private final Daemon drill;
    /** The commands below each heading, until they have run. */
    private final Map<String, List<String>> sections = new LinkedHashMap<>();

    /** @param home the working directory of the commands, with the directories of the nodes in {@code data} */
    RecoveryPage(Path home, Daemons daemons) throws IOException {
        this.home = home;
        this.daemons = daemons;
        // The drill has the settings of a real node, and even its ports for other nodes.
        Daemon real = daemons.a();
        this.drill = new Daemon("drill", home, FreePorts.next(), real.port("GOSSIP_PORT"), real.port("TRANSFER_PORT"))
                .with("SEEDS", real.settings().get("SEEDS"));
        String heading = "";
        boolean inBlock = false;
        for (String line : Files.readAllLines(PAGE)) {
            if (line.startsWith("```")) {
                inBlock = line.equals("```sh"); // other blocks show output
            } else if (inBlock) {
                sections.computeIfAbsent(heading, first -> new ArrayList<>()).add(line);
            } else if (line.startsWith("#")) {
                heading = line.replaceFirst("#+ ", "");
            }
        }
    }

    Daemon drill() {
        return drill;
    }

    /** The headings with commands that have not run. */
    Set<String> notRun() {
        return sections.keySet();
    }

    /** Runs the commands below a heading, and returns their output. Each must succeed. */
    String run(String heading) throws IOException, InterruptedException {
        assertThat(sections).containsKey(heading);
        StringBuilder output = new StringBuilder();
        for (String line : sections.remove(heading)) {
            Matcher node = NODE.matcher(line);
            if (node.matches()) {
                start(node.group(1), home.resolve(node.group(2)));
            } else if (line.startsWith("kepler merge ")) {
                output.append(shell(line.replace("CLUSTER", advisedCluster().toString())));
            } else {
                output.append(shell(line));
            }
        }
        return output.toString();
    }

    /** The cluster with which the first node advises a merge. */
    private UUID advisedCluster() {
        return await("the first node advises a merge")
                .atMost(Daemons.PATIENCE)
                .ignoreExceptions()
                .until(
                        () -> {
                            try (KeplerCluster cluster = daemons.a().connect()) {
                                return MergeAdvice.in(cluster.status().health());
                            }
                        },
                        Optional::isPresent)
                .orElseThrow();
    }

    private void start(String label, Path directory) throws IOException {
        Daemon node = daemons.all().stream()
                .filter(daemon -> daemon.label().equals(label))
                .findFirst()
                .orElse(drill);
        assertThat(node.label()).isEqualTo(label);
        assertThat(node.isRunning()).as("%s runs already", label).isFalse();
        node.with("DATA_DIR", directory.toString()).start();
        if (node.equals(drill)) {
            await("the drill listens")
                    .atMost(Daemons.PATIENCE)
                    .failFast(drill::requireRunning)
                    .ignoreExceptions()
                    .until(() -> {
                        try (KeplerCluster cluster = drill.connect()) {
                            return cluster.status().health().ready();
                        }
                    });
        }
    }

    private String shell(String line) throws IOException, InterruptedException {
        // A command without one of these addresses would call the default port, which is none of the test.
        assertThat(line)
                .matches(
                        "(mkdir|cp|rm|for node in a b c; do cp|kepler rebuild --(list|drill|from-peers)) .*|kepler .* http://127.0.0.1:300[1239]\\b.*");
        return shell(
                home,
                line.replace("http://127.0.0.1:3001", daemons.a().url())
                        .replace("http://127.0.0.1:3002", daemons.b().url())
                        .replace("http://127.0.0.1:3003", daemons.c().url())
                        .replace("http://127.0.0.1:3009", drill.url()));
    }

    /** Runs one line of the manual in this directory, and returns its output. It must succeed. */
    static String shell(Path home, String line) throws IOException, InterruptedException {
        return shell(home, line, Map.of());
    }

    static String shell(Path home, String line, Map<String, String> variables)
            throws IOException, InterruptedException {
        String command = line.replaceFirst("^kepler ", (line.contains(" && ") ? "" : "exec ") + "\"\\$@\" ");
        List<String> words = new ArrayList<>(List.of("sh", "-c", command, "sh"));
        words.addAll(Daemon.keplerCommand());
        Path log = Files.createTempFile(home, "command", ".log");
        Process process =
                Daemon.builder(words, variables, log).directory(home.toFile()).start();
        try {
            boolean ended = process.waitFor(Daemons.PATIENCE.toSeconds(), TimeUnit.SECONDS);
            String output = Files.readString(log);
            assertThat(ended && process.exitValue() == 0)
                    .as("'%s' succeeds:%n%s", line, output)
                    .isTrue();
            return output;
        } finally {
            process.destroyForcibly();
        }
    }

    @Override
    public void close() {
        drill.close();
    }
}
