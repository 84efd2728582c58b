package io.keplerfs.lock.file;

import io.keplerfs.FileInfo;
import io.keplerfs.InvalidRequestException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The content of a lock file. It is in the metadata of the file, which is empty itself, so that every client can take part:
 *
 * <pre>
 * lease-token       token of the last holder
 * lease-ttl-millis  how long other processes respect the lease after the last change of the file
 * lease-owner       name of the last holder, for people
 * lease-holder      unique id of the holder, missing while the lease is free
 * </pre>
 *
 * <p>The file is written with the token as its fencing token.
 *
 * @param token token of the last holder
 * @param ttl how long other processes respect the lease after the last change of the file
 * @param holderName name of the last holder, for people
 * @param holder unique id of the holder, empty while the lease is free
 */
public record LeaseRecord(long token, Duration ttl, String holderName, Optional<String> holder) {
    private static final String TOKEN = "lease-token";
    private static final String TTL = "lease-ttl-millis";
    private static final String HOLDER_NAME = "lease-owner";
    private static final String HOLDER = "lease-holder";

    public static LeaseRecord of(FileInfo file) throws InvalidRequestException {
        Map<String, String> pairs = file.metadata();
        try {
            return new LeaseRecord(
                    Long.parseLong(pairs.getOrDefault(TOKEN, "")),
                    Duration.ofMillis(Long.parseLong(pairs.getOrDefault(TTL, ""))),
                    pairs.getOrDefault(HOLDER_NAME, ""),
                    Optional.ofNullable(pairs.get(HOLDER)));
        } catch (NumberFormatException notALock) {
            throw new InvalidRequestException(
                    file.bucket() + "/" + file.key() + " is no lock file: its metadata lack " + TOKEN + " or " + TTL
                            + ". Use another key",
                    notALock);
        }
    }

    public Map<String, String> toMetadata() {
        Map<String, String> pairs = new LinkedHashMap<>();
        pairs.put(TOKEN, Long.toString(token));
        pairs.put(TTL, Long.toString(ttl.toMillis()));
        pairs.put(HOLDER_NAME, holderName);
        holder.ifPresent(id -> pairs.put(HOLDER, id));
        return pairs;
    }

    public boolean isHeldBy(String id) {
        return holder.equals(Optional.of(id));
    }

    public LeaseRecord released() {
        return new LeaseRecord(token, ttl, holderName, Optional.empty());
    }
}
