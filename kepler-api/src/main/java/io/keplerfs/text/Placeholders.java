package io.keplerfs.text;

import java.util.regex.Pattern;

/**
 * Finds variables that no shell or template engine has expanded, such as {@code ${HOOK_SECRET}}. Whoever has seen the template knows
 * such a secret. No message repeats the text, because the rest of it may be secret.
 */
public final class Placeholders {
    /** Stands before a secret that really looks like a variable. It has no meaning before any other secret. */
    public static final String LITERAL = "literal:";

    /** A whole value in the spelling of shells and Spring, Kubernetes, Helm and Ansible, or cmd.exe. */
    private static final Pattern WHOLE = Pattern.compile("\\$\\{[\\w.-]*([:?+=][^}]*)?}|\\$\\([\\w.-]+\\)"
            + "|\\$?\\{\\{[^{}]+}}|\\$[A-Z]{2,}(_[A-Z0-9]+)*|%[A-Z]{2,}(_[A-Z0-9]+)*%");

    /** Inside a value only a plausible name counts, because a random password can have a dollar sign and braces. */
    private static final Pattern INSIDE = Pattern.compile(
            "\\$\\{([A-Z][A-Z0-9_]{2,}|[a-z][a-z0-9._-]{2,}([A-Z][a-z]{2,})*)(:[^}]*)?}|\\$\\([A-Z][A-Z0-9_]{2,}\\)|\\{\\{ [^{}]+ }}");

    private static final String PROBLEM = "it has a variable such as ${NAME} that nothing has expanded";

    private Placeholders() {}

    /** Whether the text is an unexpanded variable, or contains one. Quotes around it do not count. */
    public static boolean isIn(String text) {
        return WHOLE.matcher(Words.clean(text)).matches()
                || INSIDE.matcher(text).find();
    }

    /** Returns the same text, or throws an IllegalArgumentException if it has an unexpanded variable. */
    public static String requireNone(String text) {
        if (isIn(text)) {
            throw new IllegalArgumentException(PROBLEM + ". Write the value itself");
        }
        return text;
    }

    /** Removes {@value #LITERAL} where it has a meaning, and refuses nothing. */
    public static String unescaped(String text) {
        return text.startsWith(LITERAL) && isIn(text.substring(LITERAL.length()))
                ? text.substring(LITERAL.length())
                : text;
    }

    /** Whether {@link #secret} would refuse the text. */
    public static boolean isUnexpandedSecret(String text) {
        return isIn(text) && unescaped(text).equals(text);
    }

    /**
     * As {@link #requireNone}, but {@code literal:${NAME}} gives the secret {@code ${NAME}}. A caller that reads its values again keeps
     * the given text, because the result would be refused.
     */
    public static String secret(String text) {
        if (isUnexpandedSecret(text)) {
            throw new IllegalArgumentException(PROBLEM
                    + ". Write the secret itself. If this really is the secret, put '" + LITERAL + "' before it");
        }
        return unescaped(text);
    }
}
