package io.keplerfs.cli.daemon;

import io.keplerfs.KeplerOptions;
import io.keplerfs.settings.Setting;
import io.keplerfs.settings.Settings;
import io.keplerfs.text.Words;
import io.keplerfs.values.Disks;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Finds the variables of the environment that only have the name of a setting, such as {@code BACKUP=1} for a script. Release 35c07748
 * did not read these names, so they must not keep its successor from starting. A value that may be a misspelling is still refused.
 */
record ForeignVariables(ConfigFile config, Map<String, String> environment, Map<String, String> flags) {
    /** Shorter words and those with digits name devices, such as sda and nvme0n1. */
    private static final String CHOICE = "[a-z]{4,}";

    private static final String TARGET = "(?!\\d+$)[a-z0-9][a-z0-9._-]*";
    private static final String SWITCH = "true|false|yes|no|y|n|on|off|enabled|disabled";

    /** Returns the environment without them, and warns of each. A warning has no value, because that may be a secret. */
    Map<String, String> removed(Consumer<String> warnings) {
        Map<String, String> own = new HashMap<>(environment);
        if (statesDisks()) {
            return own;
        }
        for (Setting<?> choice : List.of(Settings.DISKS, Settings.ON_SHUTDOWN)) {
            remove(own, choice, word -> word.matches(CHOICE), "its value is none of that setting", warnings);
        }
        boolean hasTargets = sources().anyMatch(new NodeVariable(Settings.TARGETS_FILE)::isSetIn);
        for (Setting<?> target : List.of(Settings.BACKUP, Settings.RESTORE_FROM)) {
            remove(
                    own,
                    target,
                    word -> hasTargets
                            ? word.matches(TARGET)
                            : target.equals(Settings.BACKUP) && word.equals(KeplerOptions.NO_BACKUP),
                    hasTargets ? "its value is not the name of a target" : "TARGETS_FILE is not set",
                    warnings);
        }
        return own;
    }

    /** Such settings were written for this release, so each of these variables is meant for the node. */
    private boolean statesDisks() {
        return sources()
                .flatMap(source -> wordIn(source, Settings.DISKS).stream())
                .anyMatch(word -> Words.constant(Disks.class, word).isPresent());
    }

    private Stream<Map<String, String>> sources() {
        return Stream.of(flags, environment, config.variables());
    }

    private static void remove(
            Map<String, String> own,
            Setting<?> setting,
            Predicate<String> mayBeMeant,
            String reason,
            Consumer<String> warnings) {
        for (String name : List.of(setting.variable(), setting.variable() + "_FILE")) {
            Map<String, String> alone = Map.of(name, own.getOrDefault(name, ""));
            if (new NodeVariable(setting).isSetIn(alone)
                    && wordIn(alone, setting)
                            .filter(word -> !word.matches(SWITCH) && mayBeMeant.test(word))
                            .isEmpty()) {
                own.remove(name);
                warnings.accept("the node ignores the variable " + name + ", because " + reason);
            }
        }
    }

    private static Optional<String> wordIn(Map<String, String> source, Setting<?> setting) {
        try {
            return Optional.of(Words.keyword(new NodeVariable(setting).read(source)));
        } catch (IllegalArgumentException unreadable) {
            return Optional.empty();
        }
    }
}
