package io.keplerfs.cli.daemon;

import io.keplerfs.KeplerOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The settings of one node, and where each value came from.
 *
 * @param options the options for the node
 * @param stopDelay time between SIGTERM and the end of the node
 * @param effective every setting, in the order of the README
 */
record NodeSettings(KeplerOptions options, Duration stopDelay, List<Effective> effective) {
    /**
     * A setting with the value that applies.
     *
     * @param name name of the variable
     * @param value value to print, which hides the secret
     * @param origin {@code flag}, {@code environment}, {@code file} or {@code default}
     */
    record Effective(String name, String value, String origin) {}

    /** Lists every invalid setting with its value and what is allowed. */
    static final class BadSettingsException extends IllegalArgumentException {
        private static final long serialVersionUID = 1;

        BadSettingsException(List<String> problems) {
            super(String.join("\n", problems));
        }
    }

    /**
     * Reads all settings. A flag overrides its variable, and an empty value counts as not set.
     *
     * @param flags values of flags, by variable name
     */
    static NodeSettings read(Map<String, String> environment, Map<String, String> flags) {
        Reading reading = new Reading(environment, flags);
        reading.requireName();
        return reading.finish();
    }

    /** Reads all settings to print them, which needs no name. */
    static List<Effective> toPrint(Map<String, String> environment, Map<String, String> flags) {
        Reading reading = new Reading(environment, flags);
        if (!reading.hasName()) {
            reading.options.label("unnamed");
        }
        return reading.finish().effective();
    }

    /** Reads the variables, and collects all problems before it fails. */
    private static final class Reading {
        private final KeplerOptions.Builder options = KeplerOptions.builder();
        private final List<String> problems = new ArrayList<>();
        private final List<Effective> effective = new ArrayList<>();
        private final Map<String, String> given = new HashMap<>();

        private Reading(Map<String, String> environment, Map<String, String> flags) {
            for (NodeVariable variable : NodeVariable.all()) {
                String flag = flags.getOrDefault(variable.name(), "");
                String value = read(variable, flag, environment);
                if (!value.isEmpty()) {
                    given.put(variable.name(), value);
                    take(variable, value);
                }
                String file = environment.getOrDefault(variable.name() + "_FILE", "");
                String source = file.isEmpty() ? "environment" : "file " + file;
                String origin = !flag.isEmpty() ? "flag " + variable.flag() : value.isEmpty() ? "default" : source;
                effective.add(new Effective(variable.name(), shown(variable, value), origin));
            }
        }

        private String read(NodeVariable variable, String flag, Map<String, String> environment) {
            if (!flag.isEmpty() && variable.isSecret()) {
                problems.add(variable.flag() + " is refused, because other users can see flags. Set " + variable.name()
                        + "_FILE or " + variable.name());
                return "";
            }
            try {
                return flag.isEmpty() ? variable.read(environment) : flag;
            } catch (IllegalArgumentException refused) {
                problems.add(String.valueOf(refused.getMessage()));
                return "";
            }
        }

        private void take(NodeVariable variable, String value) {
            try {
                variable.rule().apply(value, options);
            } catch (IllegalArgumentException refused) {
                problems.add(variable.name() + "=" + (variable.isSecret() ? "(hidden)" : value) + ": "
                        + refused.getMessage());
            }
        }

        private String shown(NodeVariable variable, String value) {
            if (variable.isSecret()) {
                return value.isEmpty() ? "" : "(set)";
            } else if (!value.isEmpty()) {
                return value;
            }
            return switch (variable.name()) {
                case NodeVariable.NODE_ID -> "";
                case NodeVariable.DATA_DIR -> dataDirectory().toString();
                default -> variable.fallback().equals("empty") ? "" : variable.fallback();
            };
        }

        private Path dataDirectory() {
            return Path.of("data", given.getOrDefault(NodeVariable.NODE_ID, "$NODE_ID"));
        }

        private NodeSettings finish() {
            checkCombinations();
            allOrNone("HTTP_TLS_CERT", "HTTP_TLS_KEY").ifPresent(files -> options.httpTls(files.get(0), files.get(1)));
            allOrNone("NODE_TLS_CERT", "NODE_TLS_KEY", "NODE_TLS_CA")
                    .ifPresent(files -> options.nodeTls(files.get(0), files.get(1), files.get(2)));
            if (problems.isEmpty()) {
                try {
                    Duration stopDelay = Duration.ofSeconds(Long.parseLong(valueOf(NodeVariable.STOP_DELAY_S)));
                    return new NodeSettings(options.build(), stopDelay, List.copyOf(effective));
                } catch (IllegalArgumentException refused) {
                    problems.add(String.valueOf(refused.getMessage()));
                }
            }
            throw new BadSettingsException(problems);
        }

        private Optional<List<Path>> allOrNone(String... names) {
            List<String> missing =
                    Stream.of(names).filter(name -> !given.containsKey(name)).toList();
            if (missing.isEmpty()) {
                return Optional.of(
                        Stream.of(names).map(name -> Path.of(valueOf(name))).toList());
            }
            if (missing.size() < names.length) {
                problems.add(String.join(" and ", names) + " work only together. Set " + String.join(" and ", missing)
                        + " too");
            }
            return Optional.empty();
        }

        private boolean hasName() {
            return given.containsKey(NodeVariable.NODE_ID);
        }

        private void requireName() {
            if (!hasName()) {
                problems.add(
                        0,
                        "NODE_ID is not set. Give each node its own name, such as NODE_ID=node-a or --node-id node-a");
            }
        }

        private void checkCombinations() {
            requireDifferent(NodeVariable.HTTP_PORT, NodeVariable.GOSSIP_PORT);
            requireDifferent(NodeVariable.HTTP_PORT, NodeVariable.TRANSFER_PORT);
            requireDifferent(NodeVariable.GOSSIP_PORT, NodeVariable.TRANSFER_PORT);
            List.of(NodeVariable.HTTP_PORT, NodeVariable.GOSSIP_PORT, NodeVariable.TRANSFER_PORT)
                    .forEach(other -> requireDifferent(other, NodeVariable.S3_PORT));
        }

        private void requireDifferent(String one, String other) {
            String port = valueOf(one);
            if (!port.equals("0") && port.equals(valueOf(other))) {
                problems.add(one + " and " + other + " are both " + port + ". Each needs its own port");
            }
        }

        private String valueOf(String name) {
            return effective.stream()
                    .filter(setting -> setting.name().equals(name))
                    .map(Effective::value)
                    .findFirst()
                    .orElseThrow();
        }
    }
}
