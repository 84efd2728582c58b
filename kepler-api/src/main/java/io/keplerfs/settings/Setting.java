package io.keplerfs.settings;

import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** One setting of a node. Its values lie in a map of the caller. Only {@link Settings} changes it, while that class is initialised. */
public final class Setting<T> {
    private final String name;
    private final String variable;
    private final Kind<T> kind;
    private String meaning = "";
    private String variableNote = "";
    private String variableDefault;
    private Function<Map<Setting<?>, Object>, @Nullable T> fallback;
    private boolean isDerived;
    private Optional<T> springDefault;
    private String springNote = "";
    private Setting<?> whole = this;
    private BiConsumer<Map<Setting<?>, Object>, T> store = (values, value) -> values.put(this, value);

    Setting(String name, String variable, Kind<T> kind, @Nullable T fallback) {
        this.name = name;
        this.variable = variable;
        this.kind = kind;
        this.fallback = values -> fallback;
        this.springDefault = Optional.ofNullable(fallback);
        this.variableDefault = fallback == null ? "" : kind.writer().apply(fallback);
    }

    Setting<T> means(String text) {
        meaning = text;
        return this;
    }

    /** Adds what holds for the variable, but not for the property. */
    Setting<T> means(String text, String note) {
        variableNote = note;
        return means(text);
    }

    /** Adds what holds for the property, but not for the variable, and replaces the default of the property. */
    Setting<T> inSpring(@Nullable T otherDefault, String note) {
        springDefault = Optional.ofNullable(otherDefault);
        springNote = note;
        return this;
    }

    /** Describes a default that is no fixed value. */
    Setting<T> byDefault(String words) {
        variableDefault = words;
        return this;
    }

    /** Takes the default from other settings. */
    Setting<T> byDefault(String words, Function<Map<Setting<?>, Object>, T> derived) {
        fallback = derived;
        isDerived = true;
        return byDefault(words);
    }

    /** Keeps the value inside that of another setting, which also checks it. */
    <W> Setting<T> partOf(Setting<W> other, BiFunction<W, T, W> with) {
        whole = other;
        store = (values, value) -> other.set(values, with.apply(other.get(values), value));
        return this;
    }

    /** The property of Spring without {@code kepler.}, such as {@code s3.web-domains}. Empty if only {@code kepler node} has it. */
    public String name() {
        return name;
    }

    /** The method of the builder that sets it, such as {@code httpPort} or {@code s3}. */
    public String option() {
        return Pattern.compile("-(.)")
                .matcher(name.split("\\.")[0])
                .replaceAll(dash -> dash.group(1).toUpperCase(Locale.ROOT));
    }

    /** The environment variable of {@code kepler node}. Empty if there is none. */
    public String variable() {
        return variable;
    }

    public Kind<T> kind() {
        return kind;
    }

    /** The description, in Markdown and without the last full stop. */
    public String meaning() {
        return meaning;
    }

    public String variableNote() {
        return variableNote;
    }

    /** The default as the variable takes it, or in words. Empty if there is none. */
    public String variableDefault() {
        return variableDefault;
    }

    /** The default of the property. Empty if it is no fixed value. */
    public Optional<T> springDefault() {
        return springDefault;
    }

    public String springNote() {
        return springNote;
    }

    /** The setting that keeps the value: this one, or the one that it is a part of. */
    public Setting<?> whole() {
        return whole;
    }

    /** Returns the value that was set, or else the default. Ask {@link #whole()} for the value of a part. */
    @SuppressWarnings("unchecked") // set takes only a T
    public Optional<T> find(Map<Setting<?>, Object> values) {
        T value = (T) values.get(this);
        return Optional.ofNullable(value == null ? fallback.apply(values) : value);
    }

    /** As {@link #find}, for a setting that has a default. */
    public T get(Map<Setting<?>, Object> values) {
        return find(values).orElseThrow();
    }

    /** Throws an IllegalArgumentException for a value that can never work. Null restores a default that other settings give. */
    public void set(Map<Setting<?>, Object> values, T value) {
        store.accept(values, kind.check().apply(option(), isDerived ? value : Objects.requireNonNull(value, option())));
    }
}
