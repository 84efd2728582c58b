package io.keplerfs.cli.daemon;

import io.keplerfs.KeplerOptions;
import io.keplerfs.settings.Setting;
import io.keplerfs.settings.Settings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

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
        private final Map<Setting<?>, String> given = new HashMap<>();

        private Reading(Map<String, String> environment, Map<String, String> flags) {
            for (NodeVariable variable : NodeVariable.all()) {
                String flag = flags.getOrDefault(variable.name(), "");
                String value = read(variable, flag, environment);
                if (!value.isEmpty()) {
                    given.put(variable.setting(), value);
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
                set(variable.setting(), value);
            } catch (IllegalArgumentException refused) {
                problems.add(variable.name() + "=" + (variable.isSecret() ? "(hidden)" : value) + ": "
                        + refused.getMessage());
            }
        }

        private <T> void set(Setting<T> setting, String value) {
            options.set(setting, setting.kind().reader().apply(value));
        }

        private String shown(NodeVariable variable, String value) {
            if (variable.isSecret()) {
                return value.isEmpty() ? "" : "(set)";
            } else if (!value.isEmpty() || variable.setting().equals(Settings.LABEL)) {
                return value;
            } else if (variable.setting().equals(Settings.DATA_DIRECTORY)) {
                return Path.of("data", given.getOrDefault(Settings.LABEL, "$NODE_ID"))
                        .toString();
            }
            return variable.setting().variableDefault();
        }

        private NodeSettings finish() {
            checkCombinations();
            Settings.TLS_FILES.forEach(this::requireAllOrNone);
            if (problems.isEmpty()) {
                try {
                    Duration stopDelay = Settings.STOP_DELAY.kind().reader().apply(valueOf(Settings.STOP_DELAY));
                    return new NodeSettings(options.build(), stopDelay, List.copyOf(effective));
                } catch (IllegalArgumentException refused) {
                    problems.add(String.valueOf(refused.getMessage()));
                }
            }
            throw new BadSettingsException(problems);
        }

        private void requireAllOrNone(List<Setting<Path>> files) {
            List<String> names = files.stream().map(Setting::variable).toList();
            List<String> missing = files.stream()
                    .filter(file -> !given.containsKey(file))
                    .map(Setting::variable)
                    .toList();
            if (!missing.isEmpty() && missing.size() < names.size()) {
                problems.add(String.join(" and ", names) + " work only together. Set " + String.join(" and ", missing)
                        + " too");
            }
        }

        private boolean hasName() {
            return given.containsKey(Settings.LABEL);
        }

        private void requireName() {
            if (!hasName()) {
                problems.add(
                        0,
                        "NODE_ID is not set. Give each node its own name, such as NODE_ID=node-a or --node-id node-a");
            }
        }

        private void checkCombinations() {
            requireDifferent(Settings.HTTP_PORT, Settings.GOSSIP_PORT);
            requireDifferent(Settings.HTTP_PORT, Settings.TRANSFER_PORT);
            requireDifferent(Settings.GOSSIP_PORT, Settings.TRANSFER_PORT);
            List.of(Settings.HTTP_PORT, Settings.GOSSIP_PORT, Settings.TRANSFER_PORT)
                    .forEach(other -> requireDifferent(other, Settings.S3_PORT));
        }

        private void requireDifferent(Setting<?> one, Setting<?> other) {
            String port = valueOf(one);
            if (!port.equals("0") && port.equals(valueOf(other))) {
                problems.add(one.variable() + " and " + other.variable() + " are both " + port
                        + ". Each needs its own port");
            }
        }

        private String valueOf(Setting<?> setting) {
            return given.getOrDefault(setting, setting.variableDefault());
        }
    }
}
