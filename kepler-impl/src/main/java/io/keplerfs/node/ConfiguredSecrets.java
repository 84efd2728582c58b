package io.keplerfs.node;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.spi.Keyring;
import io.keplerfs.text.Placeholders;
import io.keplerfs.text.SecretText;
import io.keplerfs.text.Words;
import java.nio.charset.Charset;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses between the readings of the secrets in the settings, see {@link SecretText}. A node that has run with a literal secret keeps
 * it, because its peers may know no other. Any other node uses the meant one. Each also accepts the other reading, so they understand
 * each other. But no new node accepts a comment, which anybody could guess.
 */
final class ConfiguredSecrets {
    private static final Logger log = LoggerFactory.getLogger(ConfiguredSecrets.class);

    private ConfiguredSecrets() {}

    /**
     * Returns the secret to use, and then others to accept.
     *
     * @param earlier fingerprints of the secrets that the node had before, in their order
     */
    static List<String> choose(List<String> given, List<String> earlier) {
        checkExpanded(given, earlier);
        List<String> literal = given.stream()
                .map(text -> earlier.contains(Keyring.fingerprint(text)) ? text : Placeholders.unescaped(text))
                .toList();
        List<String> chosen = chooseReading(literal, earlier);
        for (List<String> reading : readings(literal)) {
            // A JVM without a locale, or with one for Latin-1, decodes the bytes of a variable like this.
            for (Charset charset : List.of(US_ASCII, ISO_8859_1)) {
                List<String> misread = reading.stream()
                        .map(secret -> new String(secret.getBytes(UTF_8), charset))
                        .filter(secret -> earlier.contains(Keyring.fingerprint(secret)))
                        .toList();
                if (!reading.containsAll(misread)) {
                    String first = new String(reading.get(0).getBytes(UTF_8), charset);
                    return keep(misread, chosen, wasUsed(first, chosen.get(0), earlier));
                }
            }
        }
        return chosen;
    }

    /** A node that has run with such a secret must still start, or its cluster could not change the secret. */
    private static void checkExpanded(List<String> literal, List<String> earlier) {
        for (String secret : SecretText.written(literal)) {
            boolean wasKnown = Stream.concat(
                            Stream.of(secret), readings(literal).stream().flatMap(List::stream))
                    .anyMatch(text -> text.contains(secret) && earlier.contains(Keyring.fingerprint(text)));
            if (!wasKnown) {
                Words.named("CLUSTER_SECRET (clusterSecret)", () -> Placeholders.secret(secret));
            } else if (Placeholders.isUnexpandedSecret(secret)) {
                log.warn(
                        "the cluster secret {} is a variable that nothing has expanded, so whoever has seen the template knows it. "
                                + "Change it, as 'kepler keys --help' says. Until then, a new node needs '{}' before it",
                        Keyring.fingerprint(secret),
                        Placeholders.LITERAL);
            }
        }
    }

    private static List<String> keep(List<String> misread, List<String> chosen, boolean isInUse) {
        log.warn(
                "this node keeps the cluster secrets {}, which Java has read from CLUSTER_SECRET (clusterSecret) without a UTF-8 locale. "
                        + "A new node does not know them. Change the secret to one in ASCII, as 'kepler keys --help' says",
                misread.stream().map(Keyring::fingerprint).toList());
        return isInUse ? joined(misread.stream(), chosen.stream()) : joined(chosen.stream(), misread.stream());
    }

    private static List<List<String>> readings(List<String> literal) {
        return List.of(literal, split(literal, "[,\\r\\n]"), split(literal, ","));
    }

    private static List<String> chooseReading(List<String> literal, List<String> earlier) {
        List<String> meant = SecretText.meant(literal);
        if (meant.stream().anyMatch(secret -> secret.contains(","))) {
            log.warn("the cluster secret has a comma, at which 'kepler node' and the commands would split it");
        }
        if (meant.equals(literal)) {
            return meant;
        }
        for (List<String> reading : readings(literal)) {
            if (wasUsed(reading.get(0), meant.get(0), earlier)) {
                log.warn(
                        "this node keeps the cluster secret {}, which has quotes, a comma, a comment or a byte order mark of "
                                + "CLUSTER_SECRET (clusterSecret) in it. Run 'kepler keys use {}' on every node, then write only that secret",
                        Keyring.fingerprint(reading.get(0)),
                        Keyring.fingerprint(meant.get(0)));
                return joined(reading.stream().filter(secret -> !secret.isEmpty()), meant.stream());
            }
        }
        // In the middle of a change of the secret, peers may use any of them.
        List<String> accepted = literal.stream()
                .filter(text -> !meant.contains(text) && text.lines().count() == 1)
                .filter(text -> meant.stream().anyMatch(text::contains))
                .toList();
        if (accepted.isEmpty()) {
            return meant;
        }
        log.warn(
                "quotes, a comma, a comment or a byte order mark in CLUSTER_SECRET (clusterSecret) are no part of the secret {}. "
                        + "A node of an older release refuses it until you run 'kepler keys add' there",
                Keyring.fingerprint(meant.get(0)));
        return joined(meant.stream(), accepted.stream());
    }

    private static boolean wasUsed(String literal, String meant, List<String> earlier) {
        int placeOfLiteral = earlier.indexOf(Keyring.fingerprint(literal));
        int placeOfMeant = earlier.indexOf(Keyring.fingerprint(meant));
        return placeOfLiteral >= 0 && (placeOfMeant < 0 || placeOfLiteral < placeOfMeant);
    }

    private static List<String> split(List<String> texts, String separators) {
        return texts.stream()
                .flatMap(text -> Stream.of(text.split(separators)))
                .map(String::strip)
                .filter(secret -> !secret.isEmpty())
                .toList();
    }

    private static List<String> joined(Stream<String> first, Stream<String> others) {
        return Stream.concat(first, others)
                .distinct()
                .limit(Keyring.MAX_SECRETS)
                .toList();
    }
}
