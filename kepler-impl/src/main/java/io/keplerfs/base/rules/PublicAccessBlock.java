package io.keplerfs.base.rules;

import io.keplerfs.text.Xml;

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
    public static final String ROOT = "PublicAccessBlockConfiguration";

    static final PublicAccessBlock NONE = new PublicAccessBlock(false, false, false, false);

    public static PublicAccessBlock parse(Xml block) {

        return new PublicAccessBlock(
                block.isTrue("BlockPublicAcls"),
                block.isTrue("IgnorePublicAcls"),
                block.isTrue("BlockPublicPolicy"),
                block.isTrue("RestrictPublicBuckets"));
    }

    PublicAccessBlock ignoringAcls() {
        return new PublicAccessBlock(blocksAcls, true, blocksPolicy, restrictsPolicy);
    }

    public PublicAccessBlock union(PublicAccessBlock other) {
        return new PublicAccessBlock(
                blocksAcls || other.blocksAcls,
                ignoresAcls || other.ignoresAcls,
                blocksPolicy || other.blocksPolicy,
                restrictsPolicy || other.restrictsPolicy);
    }

    public Xml toXml() {
        return Xml.of(ROOT)
                .with("BlockPublicAcls", blocksAcls)
                .with("IgnorePublicAcls", ignoresAcls)
                .with("BlockPublicPolicy", blocksPolicy)
                .with("RestrictPublicBuckets", restrictsPolicy);
    }
}
