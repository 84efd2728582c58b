package io.keplerfs;

import java.util.Iterator;
import java.util.function.Supplier;

/** The entries with one prefix. Each iteration reads them anew. */
record Listing<T>(String prefix, Supplier<Iterator<T>> start) implements Iterable<T> {
    static <T> Listing<T> of(ListOptions first, PageIterator.PageReader<T> reader) {
        return new Listing<>(first.prefix(), () -> new PageIterator<>(first, reader));
    }

    @Override
    public Iterator<T> iterator() {
        return start.get();
    }

    @Override
    public String toString() {
        return "Listing[" + prefix + "*]";
    }
}
