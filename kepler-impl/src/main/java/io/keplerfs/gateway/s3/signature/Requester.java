package io.keplerfs.gateway.s3.signature;

import io.keplerfs.admin.AccessKey;
import io.keplerfs.admin.Rights;
import io.keplerfs.admin.User;
import java.util.Optional;

/**
 * Who has sent a request, as its signature proves.
 *
 * @param key empty for an anonymous request
 * @param seed with which the chunks of the body may be signed. Only Signature V4 has one
 */
public record Requester(Optional<AccessKey> key, Optional<ChunkSignatures.Seed> seed) {
    public static final Requester ANONYMOUS = new Requester(Optional.empty(), Optional.empty());

    /** Empty for an anonymous request. */
    public Optional<User> user() {
        return key.map(AccessKey::user);
    }

    public boolean isAnonymous() {
        return key.isEmpty();
    }

    /** The rights of the key. An open HTTP gateway adds nothing to them. */
    public Rights rights() {
        return key.map(AccessKey::rights).orElse(Rights.NONE);
    }
}
