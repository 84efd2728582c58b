package io.keplerfs.backup.index;

/** The keys that a restore asks for: all that begin with a prefix, or only the one that equals it. */
public record KeySelection(String prefix, boolean isOneKey) {
    public static final KeySelection ALL = new KeySelection("", false);

    public boolean isAll() {
        return equals(ALL);
    }

    public boolean includes(String key) {
        return isOneKey ? key.equals(prefix) : key.startsWith(prefix);
    }
}
