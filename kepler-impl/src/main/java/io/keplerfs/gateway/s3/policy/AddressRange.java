package io.keplerfs.gateway.s3.policy;

import com.google.common.net.InetAddresses;
import com.google.common.primitives.Ints;
import java.math.BigInteger;

/**
 * IP addresses with the same first bits, such as {@code 10.0.0.0/8} or {@code 2001:db8::/32}.
 *
 * @param bits length of an address: 32 or 128
 */
record AddressRange(BigInteger address, int bits, int fixedBits) {
    /** A single address is a range, too. No name server is asked. */
    static AddressRange parse(String text) {
        int slash = text.indexOf('/');
        String address = slash < 0 ? text : text.substring(0, slash);
        // Guava would look up the network interface that a percent sign names.
        if (!address.contains("%") && InetAddresses.isInetAddress(address)) {
            byte[] bytes = InetAddresses.forString(address).getAddress();
            int bits = bytes.length * Byte.SIZE;
            Integer fixedBits = slash < 0 ? Integer.valueOf(bits) : Ints.tryParse(text.substring(slash + 1));
            if (fixedBits != null && fixedBits >= 0 && fixedBits <= bits) {
                return new AddressRange(new BigInteger(1, bytes), bits, fixedBits);
            }
        }
        throw new MalformedPolicyException("'" + text + "' is not a range of addresses such as 10.0.0.0/8");
    }

    boolean contains(AddressRange other) {
        return bits == other.bits && address.xor(other.address).bitLength() <= bits - fixedBits;
    }

    /** AWS calls a range public if it is wider than /8, or than /32 in IPv6. */
    boolean isPublic() {
        return fixedBits < bits / 4;
    }
}
