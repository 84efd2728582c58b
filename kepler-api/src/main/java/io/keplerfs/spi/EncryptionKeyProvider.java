package io.keplerfs.spi;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import javax.crypto.SecretKey;

/**
 * Gives a node the keys that wrap the data keys of encrypted files, from a vault or a key management service of the host. All nodes of a
 * cluster need the same keys. They stay in memory, so no read or write waits for the service.
 */
@FunctionalInterface
public interface EncryptionKeyProvider {
    /**
     * Fetches all keys. A node asks at its start, then once a minute, and when a rewrap or a difference between nodes calls for it. It asks on one thread at a time,
     * which may block. A call that has not returned after 10 s is logged, and one at the start is interrupted after a minute.
     *
     * @return AES keys by name, with the name {@code default} among them. The first key of a name wraps, and all of its keys unwrap.
     *     A name has 1 to 255 ASCII characters without a blank
     * @throws IOException if the service does not answer. A node then does not start, and a running one keeps the keys that it has
     */
    Map<String, List<SecretKey>> keys() throws IOException;
}
