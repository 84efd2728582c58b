package io.keplerfs.access;

import io.keplerfs.Credentials;
import io.keplerfs.text.FileKinds;
import io.keplerfs.text.HostText;
import io.keplerfs.values.Secrets;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Makes and reads the key in {@code admin.key}, with which operators call a node that has no cluster secret.
 *
 * <p>The node names the file in its 401. Any other server could name the same file to get the key. So the key ends with a checksum
 * of the node's HTTP port, and a client sends it only to that port of its own machine.
 */
public final class AdminKey {
    /** Name of the file in the data directory. */
    public static final String FILE = "admin.key";

    /** Response header with the URI of the file. */
    public static final String HEADER = "X-Kepler-Admin-Key-File";

    private static final int RANDOM_CHARACTERS = 26;
    private static final int MAX_FILE_BYTES = 64;
    private static final Pattern KEY = Pattern.compile("kfs_admin_([a-z2-7]{32})\\s*");

    /** Hosts whose address no name server decides. */
    private static final Pattern LITERAL = Pattern.compile("localhost|[0-9.]+|\\[[0-9a-fA-F:.]+]");

    private AdminKey() {}

    /** Makes a key for the gateway on this port. */
    public static Credentials create(int port, RandomGenerator random) {
        return forPort(Secrets.random(random), port);
    }

    /**
     * Reads the key that a gateway has asked for.
     *
     * @param file value of {@link #HEADER}
     * @return empty unless the gateway is on this machine, this user can read the file, and the key belongs to that gateway
     */
    public static Optional<Credentials> read(URI gateway, String file) {
        try {
            if (!file.matches("file:///[^/].*") || !isThisMachine(String.valueOf(gateway.getHost()))) {
                return Optional.empty();
            }
            Path path = Path.of(URI.create(file));
            if (!path.endsWith(FILE) || !FileKinds.isFile(path) || Files.size(path) > MAX_FILE_BYTES) {
                return Optional.empty();
            }
            Matcher key = KEY.matcher(Files.readString(path));
            return key.matches()
                    ? Optional.of(forPort(key.group(1), port(gateway)))
                            .filter(Credentials.of("admin", key.group(1))::equals)
                    : Optional.empty();
        } catch (IOException | IllegalArgumentException unreadable) {
            return Optional.empty(); // the caller reports the 401, which names the file
        }
    }

    private static Credentials forPort(String secret, int port) {
        String random = secret.substring(0, RANDOM_CHARACTERS);
        return Credentials.of(
                "admin", random + Secrets.derive(random, "port " + port).substring(RANDOM_CHARACTERS));
    }

    private static int port(URI gateway) {
        int usual = "https".equals(gateway.getScheme()) ? 443 : 80;
        return gateway.getPort() < 0 ? usual : gateway.getPort();
    }

    private static boolean isThisMachine(String host) throws IOException {
        return LITERAL.matcher(host).matches() && HostText.isThisMachine(InetAddress.getByName(host));
    }
}
