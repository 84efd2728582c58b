package io.keplerfs.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.UnmatchedArgumentException;

/** Every {@code kepler} command that a message of the main code names has a real name, action and options. It may lack arguments. */
class NamedCommandsTest {
    /** Stands for a part of a message that is computed. */
    private static final String VALUE = "VALUE";

    private static final Pattern COMMENT_OR_LITERAL =
            Pattern.compile("(?s)/\\*.*?\\*/|//[^\\n]*|'(?:[^'\\\\]|\\\\.)'|\"((?:[^\"\\\\\\n]++|\\\\.)*+)\"");
    private static final Pattern COMMAND =
            Pattern.compile("'kepler ([^'\\n]+)'|: +kepler (.+?)(?=[.,] |\\)|\\\\n|\\n)");

    @Test
    void theCommandsInMessagesParse() throws IOException {
        TreeSet<String> commands = new TreeSet<>();
        for (String module : List.of("kepler-api", "kepler-impl", "kepler-examples")) {
            try (Stream<Path> files = Files.walk(Path.of("..", module, "src", "main", "java"))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    COMMAND.matcher(messagesIn(Files.readString(file)))
                            .results()
                            .forEach(found -> commands.add(found.group(1) == null ? found.group(2) : found.group(1)));
                }
            }
        }

        assertThat(commands).contains("upgrade finish", "drain VALUE --cancel", "rebuild --from-peers VALUE");
        CommandLine kepler = Terminal.model();
        assertThat(commands.stream().flatMap(command -> problem(kepler, command).stream()))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "mend",
                "mirror mend a b",
                "mirror add a b --undo",
                "mirror add a b --force",
                "drain a --undo",
                "evict a b"
            })
    void aWrongCommandIsNoticed(String command) {
        assertThat(problem(Terminal.model(), command)).isPresent();
    }

    /** Joins the literals of each concatenation into one line. */
    private static String messagesIn(String source) {
        StringBuilder text = new StringBuilder();
        int end = 0;
        for (Matcher token = COMMENT_OR_LITERAL.matcher(source); token.find(); ) {
            if (token.group(1) != null) {
                String gap = source.substring(end, token.start()).strip();
                boolean goesOn = gap.startsWith("+");
                text.append(goesOn && gap.length() > 1 ? VALUE : "")
                        .append(goesOn && gap.endsWith("+") && !gap.contains(";") ? "" : "\n")
                        .append(token.group(1).replace("{}", VALUE));
                end = token.end();
            }
        }
        return text + VALUE + "\n";
    }

    private static Optional<String> problem(CommandLine kepler, String line) {
        List<String> words = new ArrayList<>(List.of(line.strip().split(" +")));
        String name = words.remove(0);
        CommandLine command = kepler.getSubcommands().get(name);
        if (command == null) {
            return name.matches("[A-Z]+") ? Optional.empty() : Optional.of(line + ": no such command");
        }
        if (!command.getSubcommands().isEmpty() && words.indexOf(VALUE) == 0) {
            return Optional.empty();
        }
        command.getCommandSpec().parser().collectErrors(true);
        command.getSubcommands()
                .values()
                .forEach(action -> action.getCommandSpec().parser().collectErrors(true));
        kepler.registerConverter(UUID.class, value -> new UUID(0, 0));
        CommandLine.ParseResult parsed;
        try {
            parsed = kepler.parseArgs(line.strip().split(" +")).subcommand();
        } catch (CommandLine.ParameterException wrongAction) {
            return Optional.of(line + ": " + wrongAction.getMessage());
        }
        return (parsed.hasSubcommand() ? parsed.subcommand() : parsed)
                .errors().stream()
                        .filter(UnmatchedArgumentException.class::isInstance)
                        .map(error -> line + ": " + error.getMessage())
                        .findFirst();
    }
}
