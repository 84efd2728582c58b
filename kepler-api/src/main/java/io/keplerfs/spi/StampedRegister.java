package io.keplerfs.spi;

/**
 * Says when a store got the value of a register, see {@link Store.Snapshot#stampOf}.
 *
 * @param key the register
 * @param accepted ballot of its value
 * @param stamp about the time in microseconds since 1970
 */
public record StampedRegister(RegisterKey key, Ballot accepted, long stamp) {
    /** The lowest stamp of this millisecond. */
    public static long stampAt(long millis) {
        return millis * 1000;
    }
}
