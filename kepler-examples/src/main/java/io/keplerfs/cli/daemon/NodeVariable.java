package io.keplerfs.cli.daemon;

import io.keplerfs.settings.Setting;
import io.keplerfs.settings.Settings;
import io.keplerfs.values.Secrets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** A setting of {@code kepler node}: an environment variable and the flag that overrides it. */
record NodeVariable(Setting<?> setting) {
    /** Returns every setting that has a variable, in the order of the reference page. */
    static List<NodeVariable> all() {
        return Settings.all().stream()
                .filter(setting -> !setting.variable().isEmpty())
                .map(NodeVariable::new)
                .toList();
    }

    String name() {
        return setting.variable();
    }

    /** Returns the flag that overrides the variable, such as {@code --http-port} for {@code HTTP_PORT}. */
    String flag() {
        return "--" + name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns the text for {@code --help}. */
    String description() {
        String note = Map.<Class<?>, String>of(Duration.class, "In seconds", List.class, "Separated by commas")
                .getOrDefault(setting.kind().type(), setting.variableNote());
        String fallback = setting.variableDefault().isEmpty() ? "empty" : setting.variableDefault();
        return (setting.meaning() + (note.isEmpty() ? "" : ". " + note)).replace("`", "")
                + (fallback.equals("required") ? ". Required." : ". Default: " + fallback + ".");
    }

    /** Reads the variable, or the file that {@code NAME_FILE} names. Settings of TLS name a file under either name. */
    String read(Map<String, String> environment) {
        String name = name();
        String file = environment.getOrDefault(name + "_FILE", "");
        String value =
                name.contains("_TLS_") && environment.getOrDefault(name, "").isEmpty()
                        ? file
                        : Secrets.read(environment, name);
        if (name.contains("_TLS_") && value.contains("-----BEGIN")) {
            throw new IllegalArgumentException(name + " takes the path of a PEM file, not its content");
        }
        return value;
    }

    boolean isSecret() {
        return setting.equals(Settings.CLUSTER_SECRETS);
    }
}
