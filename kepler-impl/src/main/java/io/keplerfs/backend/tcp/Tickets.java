package io.keplerfs.backend.tcp;

import com.google.common.hash.Hashing;
import io.keplerfs.spi.Keyring;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Makes and checks the ticket in the first TLS record of a caller. A handshake costs a thread and milliseconds, and a node spends
 * them only on a ticket that was made with its secret. The {@link Greeting} still decides who gets in. Confined to one thread.
 *
 * <p>A ticket is the name of an application protocol (ALPN): "keplerfs/", a nonce, and the start of HMAC-SHA256(secret,
 * "keplerfs-ticket-1" and the nonce). Both are 32 hexadecimal digits.
 *
 * <p>The first record has at most 8 KiB. The called node begins the handshake only if the ticket fits one of its
 * secrets and is not among the last 4,096. Otherwise it sends a challenge in the clear, with verdict 4 or 5. A hello
 * without TLS gets verdict 3.
 */
final class Tickets {
    private static final int DIGITS = 32;
    private static final Pattern TICKET = Pattern.compile("keplerfs/([0-9a-f]{32})[0-9a-f]{32}");

    /** A listener on the network can repeat a ticket only after this many others. They take half a megabyte. */
    private static final int MAX_USED = 4096;

    private final Set<String> used = new LinkedHashSet<>();

    static String issue(String secret, SecureRandom random) {
        byte[] nonce = new byte[DIGITS / 2];
        random.nextBytes(nonce);
        return ticket(secret, HexFormat.of().formatHex(nonce));
    }

    /** Searches the record, so that no parser of TLS sees the bytes of a stranger. */
    static Optional<MatchResult> find(ByteBuffer record) {
        return TICKET.matcher(StandardCharsets.ISO_8859_1.decode(record.duplicate()))
                .results()
                .findFirst();
    }

    /** Returns whether the ticket was made with one of the secrets and is new. */
    boolean redeem(MatchResult ticket, Keyring ring) {
        String nonce = ticket.group(1);
        boolean good = ring.secrets().stream()
                        .anyMatch(secret -> MessageDigest.isEqual(utf8(ticket(secret, nonce)), utf8(ticket.group())))
                && used.add(nonce);
        if (used.size() > MAX_USED) {
            used.remove(used.iterator().next());
        }
        return good;
    }

    private static String ticket(String secret, String nonce) {
        String hmac = Hashing.hmacSha256(utf8(secret))
                .hashBytes(utf8("keplerfs-ticket-1" + nonce))
                .toString();
        return "keplerfs/" + nonce + hmac.substring(0, DIGITS);
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
