package io.keplerfs.jdbc;

import io.keplerfs.text.Excerpt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds the clauses with which a query returns a key, and later drops it although its row stays. A sweep would take that row for deleted. */
final class PartialQueries {
    private static final Pattern QUOTES_AND_COMMENTS =
            Pattern.compile("(?s)'[^']*+'|\"[^\"]*+\"|`[^`]*+`|--[^\\n]*+|/\\*.*?\\*/");

    /** TOP and OFFSET may also be the names of columns, so they count only before a number or a bracket. */
    private static final Pattern CLAUSE = Pattern.compile("(?i)(?<![\\w.$\\[])(?:LIMIT\\b(?!\\s+ALL\\b)"
            + "|FETCH\\s+(?:FIRST|NEXT)\\b|(?:TOP|OFFSET)(?=\\s+\\d|\\s*\\()|ROWNUM\\b|TABLESAMPLE\\b)");

    private PartialQueries() {}

    /** @throws IllegalArgumentException if the query has such a clause, also in a subquery */
    static void refuse(String query) {
        Matcher clause = CLAUSE.matcher(QUOTES_AND_COMMENTS.matcher(query).replaceAll(" "));
        if (clause.find()) {
            throw new IllegalArgumentException("'" + Excerpt.of(query) + "' limits its rows with " + clause.group()
                    + ", so a sweep would remove the files of the other rows. Remove that clause. If it hides no key that is in use, set"
                    + " kepler.uploads.NAME.trust-keys (withTrustKeys)");
        }
    }
}
