package io.keplerfs.gateway.s3.permission;

import com.google.common.base.Ascii;
import io.keplerfs.gateway.s3.protocol.Elements;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.Xml;

/**
 * Keeps a bucket from becoming public by mistake.
 *
 * @param blocksAcls refuses a new ACL with a grant to a group
 * @param ignoresAcls makes such grants worthless
 * @param blocksPolicy refuses a new policy that is public
 * @param restrictsPolicy lets a public policy allow nothing
 */
public record PublicAccessBlock(
        boolean blocksAcls, boolean ignoresAcls, boolean blocksPolicy, boolean restrictsPolicy) {
    static final PublicAccessBlock NONE = new PublicAccessBlock(false, false, false, false);

    /** Refuses unknown elements, because a typo would leave the bucket open. */
    public static PublicAccessBlock parse(Xml block) {
        Elements.only(block, "BlockPublicAcls", "IgnorePublicAcls", "BlockPublicPolicy", "RestrictPublicBuckets");
        return new PublicAccessBlock(
                isOn(block, "BlockPublicAcls"),
                isOn(block, "IgnorePublicAcls"),
                isOn(block, "BlockPublicPolicy"),
                isOn(block, "RestrictPublicBuckets"));
    }

    private static boolean isOn(Xml block, String name) {
        return switch (Ascii.toLowerCase(block.text(name).orElse("false").strip())) {
            case "true" -> true;
            case "false" -> false;
            default -> throw S3Error.MALFORMED_XML.because(name + " must be true or false");
        };
    }

    public Xml toXml() {
        return Xml.of("PublicAccessBlockConfiguration")
                .with("BlockPublicAcls", blocksAcls)
                .with("IgnorePublicAcls", ignoresAcls)
                .with("BlockPublicPolicy", blocksPolicy)
                .with("RestrictPublicBuckets", restrictsPolicy);
    }
}
