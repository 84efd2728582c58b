package io.keplerfs.cli.bench.target;

import io.keplerfs.cli.commands.Conversions;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.TypeConversionException;

/** A line such as {@code 4KiB clients=32 ops=put,get}: one leading word, then settings. */
public final class Description {
    private final String text;
    private final String firstWord;
    private final Map<String, String> settings = new LinkedHashMap<>();

    public Description(String text) {
        this.text = text.strip();
        // A value may contain spaces, as paths and lists of JVM options do.
        String[] parts = this.text.split("\\s+(?=[a-z]+=)");
        firstWord = parts[0];
        for (int i = 1; i < parts.length; i++) {
            String[] pair = parts[i].split("=", 2);
            if (settings.put(pair[0], pair[1]) != null) {
                throw invalid(pair[0] + " is given twice");
            }
        }
    }

    public String firstWord() {
        return firstWord;
    }

    public void allowOnly(String... names) {
        for (String name : settings.keySet()) {
            if (!List.of(names).contains(name)) {
                throw invalid(name + " is unknown. Allowed are " + String.join(", ", names));
            }
        }
    }

    public Optional<String> text(String name) {
        return Optional.ofNullable(settings.get(name));
    }

    /** Splits a value at a regular expression. A missing setting is an empty list. */
    public List<String> list(String name, String separator) {
        return text(name).map(value -> List.of(value.split(separator, -1))).orElse(List.of());
    }

    public int number(String name, int fallback, int max) {
        return text(name).map(value -> parseNumber(name, value, max)).orElse(fallback);
    }

    int parseNumber(String name, String value, int max) {
        if (!value.matches("[1-9][0-9]{0,9}") || Long.parseLong(value) > max) {
            throw invalid(name + " must be a whole number from 1 to " + max);
        }
        return Integer.parseInt(value);
    }

    public Duration time(String name, Duration fallback) {
        try {
            return text(name).map(new Conversions.TimeConverter()::convert).orElse(fallback);
        } catch (TypeConversionException malformed) {
            throw new IllegalArgumentException("'" + text + "': " + malformed.getMessage(), malformed);
        }
    }

    public IllegalArgumentException invalid(String reason) {
        return new IllegalArgumentException("'" + text + "': " + reason);
    }

    @Override
    public String toString() {
        return text;
    }
}
