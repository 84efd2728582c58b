package io.keplerfs.text;

import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.StringJoiner;

/**
 * Builds the {@code toString()} of a public object, such as {@code ListPage[files=1000, next=a/b]}. It stays on one short line: a
 * collection shows its size, a long value loses its middle, and what is absent or false is left out.
 */
public final class Description {
    private final StringJoiner text;

    public Description(String type) {
        text = new StringJoiner(", ", type + "[", "]");
    }

    public Description with(String name, Object value) {
        if (value instanceof Optional<?> optional) {
            optional.ifPresent(present -> with(name, present));
        } else if (value instanceof OptionalLong optional) {
            optional.ifPresent(present -> with(name, present));
        } else if (value instanceof OptionalInt optional) {
            optional.ifPresent(present -> with(name, present));
        } else if (value instanceof Collection<?> all) {
            with(name, all.size());
        } else if (value instanceof Map<?, ?> all) {
            with(name, all.size());
        } else if (value.equals(true)) {
            text.add(name);
        } else if (!value.equals(false) && !value.equals("")) {
            text.add(name + "=" + Excerpt.of(Escapes.visible(value.toString())));
        }
        return this;
    }

    @Override
    public String toString() {
        return text.toString();
    }
}
