package io.keplerfs.cli.daemon;

import io.keplerfs.KeplerOptions;
import io.keplerfs.cli.console.ErrorReport;
import io.keplerfs.cli.console.Visible;
import io.keplerfs.settings.Setting;
import io.keplerfs.settings.Settings;
import io.keplerfs.settings.StoredLabel;
import io.keplerfs.text.PathText;
import io.keplerfs.text.SecretText;
import io.keplerfs.text.Words;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The settings of one node, and where each value came from.
 *
 * @param options the options for the node
 * @param stopDelay time between SIGTERM and the end of the node
 * @param effective every setting, in the order of the reference page
 */
record NodeSettings(KeplerOptions options, Duration stopDelay, List<Effective> effective) {
    /**
     * A setting with the value that applies.
     *
     * @param name name of the variable
     * @param value value to print, which hides the secret
     * @param origin {@code flag}, {@code environment}, {@code config}, {@code file} or {@code default}
     */
    record Effective(String name, String value, String origin) {}

    /** Lists every invalid setting with its value and what is allowed. */
    static final class BadSettingsException extends IllegalArgumentException implements ErrorReport.WithLines {
        private static final long serialVersionUID = 1;

        BadSettingsException(List<String> problems) {
            super(String.join("\n", problems.stream().map(Visible::name).toList()));
        }
    }

    /**
     * Reads all settings. A flag overrides its variable, and that overrides the file. An empty value counts as not set, see {@link Reading#checkEmpty}.
     *
     * @param flags values of flags, by variable name
     */
    static NodeSettings read(ConfigFile config, Map<String, String> environment, Map<String, String> flags) {
        Reading reading = new Reading(config, environment, flags);
        reading.requireName();
        return reading.finish();
    }

    /** Reads all settings to print them. That needs no name, but a name that is given must not be empty. */
    static List<Effective> toPrint(ConfigFile config, Map<String, String> environment, Map<String, String> flags) {
        Reading reading = new Reading(config, environment, flags);
        if (Stream.of(config.variables(), environment, flags)
                .anyMatch(source -> source.containsKey(Settings.LABEL.variable()))) {
            reading.requireName();
        }
        return reading.finish().effective();
    }

    /** Reads the variables, and collects all problems before it fails. */
    private static final class Reading {
        private final KeplerOptions.Builder options = KeplerOptions.builder().leaveByDefault();
        private final List<String> problems = new ArrayList<>();
        private final List<Effective> effective = new ArrayList<>();
        private final Set<Setting<?>> given = new HashSet<>();

        /** Settings that are named without a value, and so have their default. */
        private final Set<Setting<?>> empty = new HashSet<>();

        /** What the builder has accepted. */
        private final Map<Setting<?>, Object> values = new HashMap<>();

        private Reading(ConfigFile config, Map<String, String> environment, Map<String, String> flags) {
            // Whoever starts a server has asked for its ports, unlike a program that embeds a node.
            Stream.of(Settings.HTTP_PORT, Settings.GOSSIP_PORT).forEach(port -> options.set(port, port.get(Map.of())));
            for (NodeVariable variable : NodeVariable.all()) {
                if (variable.isSetIn(flags) && variable.isSecret()) {
                    problems.add(variable.flag() + " is refused, because other users can see flags. Set "
                            + variable.name() + "_FILE or " + variable.name());
                } else if (variable.isSetIn(flags)) {
                    take(variable, flags, "flag " + variable.flag());
                } else if (variable.isSetIn(environment)) {
                    take(variable, environment, "environment");
                } else if (variable.isSetIn(config.variables())) {
                    take(variable, config.variables(), "config " + config);
                } else {
                    if (Stream.of(flags, environment, config.variables())
                            .anyMatch(source -> source.containsKey(variable.name())
                                    || source.containsKey(variable.name() + "_FILE"))) {
                        empty.add(variable.setting());
                    }
                    effective.add(new Effective(variable.name(), shownDefault(variable), "default"));
                }
            }
        }

        private void take(NodeVariable variable, Map<String, String> source, String origin) {
            given.add(variable.setting());
            String named = "";
            try {
                String text = variable.read(source);
                boolean namesFile = variable.setting().kind().type() == Path.class
                        && !variable.setting().equals(Settings.DATA_DIRECTORY);
                boolean isPasted = namesFile && PathText.mayBeSecret(text);
                boolean isWholeKey = isPasted || text.contains("kfs_");
                named = variable.name() + "=" + (variable.isSecret() || isWholeKey ? "(hidden)" : text) + ": ";
                String shown = variable.setting().equals(Settings.CLUSTER_SECRETS)
                        ? set(Settings.CLUSTER_SECRETS, secrets(source), text)
                        : set(variable.setting(), text);
                String file = variable.fileIn(source);
                effective.add(new Effective(
                        variable.name(),
                        variable.isSecret() || isPasted ? "(set)" : shown,
                        file.isEmpty() || isPasted ? origin : "file " + Words.clean(file)));
            } catch (IllegalArgumentException refused) {
                problems.add(named + refused.getMessage());
            }
        }

        private static List<String> secrets(Map<String, String> source) {
            return SecretText.given(source, Settings.CLUSTER_SECRETS.variable());
        }

        private <T> String set(Setting<T> setting, String text) {
            return set(setting, setting.kind().reader().apply(text), text);
        }

        /** Returns the value as it was understood, in a spelling that means the same. */
        private <T> String set(Setting<T> setting, T value, String text) {
            options.set(setting, value);
            T checked = setting.kind().check().apply(setting.option(), value);
            values.put(setting, checked);
            Class<?> type = setting.kind().type();
            return type == Duration.class || Number.class.isAssignableFrom(type)
                    ? Words.bare(text)
                    : setting.kind().writer().apply(checked);
        }

        private String shownDefault(NodeVariable variable) {
            if (variable.setting().equals(Settings.LABEL)) {
                return "";
            } else if (variable.setting().equals(Settings.DATA_DIRECTORY)) {
                return Path.of("data", String.valueOf(values.getOrDefault(Settings.LABEL, "$NODE_ID")))
                        .toString();
            }
            return variable.setting().variableDefault();
        }

        private NodeSettings finish() {
            checkCombinations();
            checkEmpty();
            Settings.TOGETHER.forEach(this::requireAllOrNone);
            if (problems.isEmpty()) {
                try {
                    return new NodeSettings(options.build(), Settings.STOP_DELAY.get(values), List.copyOf(effective));
                } catch (IllegalArgumentException refused) {
                    problems.add(withVariables(String.valueOf(refused.getMessage())));
                }
            }
            throw new BadSettingsException(problems);
        }

        /** Puts variables in place of the builder's methods, such as {@code minimumOwners}, unless the message has both. */
        private static String withVariables(String message) {
            String named = message;
            for (NodeVariable variable : NodeVariable.all()) {
                String option = variable.setting().option();
                if (option.matches(".*[A-Z].*")
                        && !variable.setting().name().contains(".")
                        && !message.contains(variable.name())) {
                    named = named.replaceAll("\\b" + option + "\\b", variable.name());
                }
            }
            return named;
        }

        private void requireAllOrNone(List<Setting<?>> together) {
            List<String> names = together.stream().map(Setting::variable).toList();
            List<String> missing = together.stream()
                    .filter(one -> !given.contains(one))
                    .map(Setting::variable)
                    .toList();
            if (!missing.isEmpty() && missing.size() < names.size()) {
                problems.add(String.join(" and ", names) + " work only together. Set " + String.join(" and ", missing)
                        + " too");
            }
        }

        /** The builder takes the name from a data directory that has one. */
        private void requireName() {
            boolean isStored = values.get(Settings.DATA_DIRECTORY) instanceof Path directory
                    && StoredLabel.in(directory).isPresent();
            if (!given.contains(Settings.LABEL) && !isStored) {
                problems.add(
                        0,
                        "NODE_ID is not set. Give each node its own name, such as NODE_ID=node-a or --node-id node-a");
            }
        }

        /** This default could lose files. A node that has run with it loses nothing when it starts again. */
        private void checkEmpty() {
            boolean hasRun = (values.containsKey(Settings.LABEL) || values.containsKey(Settings.DATA_DIRECTORY))
                    && StoredLabel.in(Settings.DATA_DIRECTORY.get(values)).isPresent();
            if (!hasRun && empty.contains(Settings.DATA_DIRECTORY)) {
                problems.add("DATA_DIR is set but empty. Name a directory, or unset it to use ./data/$NODE_ID");
            }
        }

        private void checkCombinations() {
            requireDifferent(Settings.HTTP_PORT, Settings.GOSSIP_PORT);
            requireDifferent(Settings.HTTP_PORT, Settings.TRANSFER_PORT);
            requireDifferent(Settings.GOSSIP_PORT, Settings.TRANSFER_PORT);
            List.of(Settings.HTTP_PORT, Settings.GOSSIP_PORT, Settings.TRANSFER_PORT)
                    .forEach(other -> requireDifferent(other, Settings.S3_PORT));
        }

        private void requireDifferent(Setting<Integer> one, Setting<Integer> other) {
            int port = one.get(values);
            boolean areRead = Stream.of(one, other).allMatch(each -> values.containsKey(each) || !given.contains(each));
            if (areRead && port > 0 && port == other.get(values)) {
                problems.add(one.variable() + " and " + other.variable() + " are both " + port
                        + ". Each needs its own port");
            }
        }
    }
}
