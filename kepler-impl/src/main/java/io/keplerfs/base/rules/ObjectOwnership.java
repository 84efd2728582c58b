package io.keplerfs.base.rules;

import com.google.common.base.CaseFormat;
import io.keplerfs.text.MalformedXmlException;
import io.keplerfs.text.Xml;
import java.util.Arrays;
import java.util.Optional;

/** Says who owns the objects of a bucket. */
public enum ObjectOwnership {
    /** The user that wrote an object. */
    OBJECT_WRITER,
    /** The same, unless the writer asks for the ACL {@code bucket-owner-full-control}. */
    BUCKET_OWNER_PREFERRED,
    /** The owner of the bucket. No ACL counts, and none may be set. */
    BUCKET_OWNER_ENFORCED;

    public static final String ROOT = "OwnershipControls";

    public static Optional<ObjectOwnership> named(String word) {
        return Arrays.stream(values()).filter(one -> one.word().equals(word)).findFirst();
    }

    public static ObjectOwnership parse(Xml controls) {
        String word = controls.required("Rule").required("ObjectOwnership").text();
        return named(word).orElseThrow(() -> new MalformedXmlException(unknown(word)));
    }

    public static String unknown(String word) {
        return "the ownership must be ObjectWriter, BucketOwnerPreferred or BucketOwnerEnforced, not '" + word + "'";
    }

    public boolean aclsCount() {
        return this != BUCKET_OWNER_ENFORCED;
    }

    public Xml toXml() {
        return Xml.of(ROOT, Xml.of("Rule").with("ObjectOwnership", word()));
    }

    private String word() {
        return CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.UPPER_CAMEL, name());
    }
}
