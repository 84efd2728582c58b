package io.keplerfs.cli.bench;

import java.util.Locale;

/** The steps of a run, in their order. */
enum Operation {
    PUT,
    GET,
    COPY,
    LIST,
    DELETE,
    BULK_DELETE;

    String word() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    boolean writes() {
        return this == PUT || this == COPY || this == DELETE || this == BULK_DELETE;
    }

    boolean movesContent() {
        return this == PUT || this == GET;
    }
}
