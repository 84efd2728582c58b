package io.keplerfs.gateway.s3.protocol;

import com.google.common.base.Splitter;
import io.keplerfs.text.Xml;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Knows the elements of every document that a client may send, so that none is passed over that matters: a typo could leave a bucket open, or
 * make a rule remove more than its author meant. Stored documents are not checked again.
 */
public final class XmlSchema {
    /**
     * The children of each element that has some, by the end of its path. A name with {@code *} may repeat, and one with {@code !} asks
     * for a feature that KeplerFS lacks. Some clients repeat in a Part all that ListParts has told them. With {@code ?}, the element
     * may also have unknown children that hold only text, because clients add such fields and none of them can do harm there.
     */
    private static final Map<String, List<String>> CHILDREN = table("""
            AccessControlPolicy: ? Owner AccessControlList
            Owner: ? ID DisplayName
            AccessControlList: Grant*
            Grant: ? Grantee Permission
            Grantee: ? ID URI EmailAddress DisplayName
            CompleteMultipartUpload: ? Part*
            Part: ? PartNumber ETag Size LastModified ChecksumCRC32 ChecksumCRC32C ChecksumCRC64NVME ChecksumSHA1 ChecksumSHA256 \
            ChecksumSHA512 ChecksumMD5 ChecksumXXHASH64 ChecksumXXHASH3 ChecksumXXHASH128
            CORSConfiguration: ? CORSRule*
            CORSRule: ? ID AllowedOrigin* AllowedMethod* AllowedHeader* ExposeHeader* MaxAgeSeconds
            CreateBucketConfiguration: ? LocationConstraint Tags Location! Bucket!
            Tags: Tag*
            Delete: ? Object* Quiet
            Object: Key VersionId ETag LastModifiedTime Size
            LegalHold: ? Status
            LifecycleConfiguration: Rule*
            LifecycleConfiguration/Rule: ID Status Prefix* Filter* Expiration NoncurrentVersionExpiration \
            AbortIncompleteMultipartUpload Transition* NoncurrentVersionTransition!
            Filter: Prefix* Tag* ObjectSizeGreaterThan* ObjectSizeLessThan* And*
            And: Prefix* Tag* ObjectSizeGreaterThan* ObjectSizeLessThan*
            Expiration: Days Date ExpiredObjectDeleteMarker
            NoncurrentVersionExpiration: NoncurrentDays NewerNoncurrentVersions
            AbortIncompleteMultipartUpload: DaysAfterInitiation
            Transition: Days Date StorageClass
            NotificationConfiguration: QueueConfiguration* TopicConfiguration* CloudFunctionConfiguration* EventBridgeConfiguration!
            QueueConfiguration: Id Queue Event* Filter
            QueueConfiguration/Filter: S3Key
            TopicConfiguration: Id Topic Event* Filter
            TopicConfiguration/Filter: S3Key
            CloudFunctionConfiguration: Id CloudFunction Event* Filter
            CloudFunctionConfiguration/Filter: S3Key
            S3Key: FilterRule*
            FilterRule: Name Value
            ObjectLockConfiguration: ObjectLockEnabled Rule
            ObjectLockConfiguration/Rule: DefaultRetention
            DefaultRetention: Mode Days Years DefaultEventHold!
            OwnershipControls: ? Rule
            OwnershipControls/Rule: ? ObjectOwnership
            PublicAccessBlockConfiguration: BlockPublicAcls IgnorePublicAcls BlockPublicPolicy RestrictPublicBuckets
            Retention: Mode RetainUntilDate EventHold! EventHoldDuration!
            ServerSideEncryptionConfiguration: ? Rule
            ServerSideEncryptionConfiguration/Rule: ? ApplyServerSideEncryptionByDefault BucketKeyEnabled BlockedEncryptionTypes
            ApplyServerSideEncryptionByDefault: SSEAlgorithm KMSMasterKeyID
            BlockedEncryptionTypes: EncryptionType*
            Tagging: ? TagSet
            TagSet: Tag*
            Tag: Key Value
            VersioningConfiguration: ? Status MfaDelete MFADelete
            WebsiteConfiguration: ? IndexDocument ErrorDocument RedirectAllRequestsTo RoutingRules
            IndexDocument: ? Suffix
            ErrorDocument: ? Key
            RedirectAllRequestsTo: ? HostName Protocol
            RoutingRules: RoutingRule*
            RoutingRule: Condition Redirect
            Condition: KeyPrefixEquals HttpErrorCodeReturnedEquals
            Redirect: HostName Protocol HttpRedirectCode ReplaceKeyWith ReplaceKeyPrefixWith
            """);

    private XmlSchema() {}

    private static Map<String, List<String>> table(String lines) {
        return Splitter.on('\n').omitEmptyStrings().withKeyValueSeparator(": ").split(lines).entrySet().stream()
                .collect(Collectors.toUnmodifiableMap(
                        Map.Entry::getKey, line -> Splitter.on(' ').splitToList(line.getValue())));
    }

    /** Parses the document of a request, and checks it. */
    public static Xml parse(byte[] document, String root) {
        return checked(Xml.parse(document, root));
    }

    /** Refuses an element that is unknown, misplaced, or there twice with different contents. */
    public static Xml checked(Xml document) {
        boolean isAcl = document.name().equals("AccessControlPolicy");
        check("", document, isAcl ? S3Error.MALFORMED_ACL : S3Error.MALFORMED_XML);
        return document;
    }

    /** A known name in other letters is a typo, and its value was meant to count. */
    private static boolean isHarmless(Xml unknown, List<String> allowed) {
        return allowed.contains("?")
                && unknown.children().isEmpty()
                && allowed.stream()
                        .noneMatch(known -> known.replaceFirst("[*!]$", "").equalsIgnoreCase(unknown.name()));
    }

    private static void check(String parent, Xml element, S3Error malformed) {
        String name = element.name();
        List<String> allowed = CHILDREN.getOrDefault(parent + "/" + name, CHILDREN.getOrDefault(name, List.of()));
        if (!allowed.isEmpty() && !element.text().isBlank()) {
            throw malformed.because(name + " has elements, not text");
        }
        Map<String, Xml> seen = new HashMap<>();
        for (Xml child : element.children()) {
            if (allowed.contains(child.name())) {
                if (!seen.computeIfAbsent(child.name(), first -> child).equals(child)) {
                    throw malformed.because(name + " can have only one " + child.name());
                }
            } else if (allowed.contains(child.name() + "!")) {
                throw S3Error.NOT_IMPLEMENTED.because("KeplerFS does not implement " + child.name() + " in " + name);
            } else if (!allowed.contains(child.name() + "*") && !isHarmless(child, allowed)) {
                throw malformed.because(name + " cannot have the element " + child.name());
            }
            check(name, child, malformed);
        }
    }
}
