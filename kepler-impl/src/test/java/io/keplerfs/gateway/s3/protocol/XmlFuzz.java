package io.keplerfs.gateway.s3.protocol;

import static io.keplerfs.fuzz.Parsers.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.access.NoUsers;
import io.keplerfs.fuzz.Parsers;
import io.keplerfs.gateway.s3.permission.AclReader;
import io.keplerfs.gateway.web.message.Sender;
import io.keplerfs.text.MalformedXmlException;
import io.keplerfs.text.Xml;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpVersion;
import java.lang.reflect.Method;
import java.net.InetAddress;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/** Gives a document to the parser, and its root to every method that makes a value of an element. */
public final class XmlFuzz {
    private static final Map<Class<?>, Object> OTHER_ARGUMENTS =
            Map.of(int.class, 10, Instant.class, Instant.parse("2025-01-01T00:00:00Z"));
    private static final List<Method> READERS = Parsers.staticMethodsIn("gateway.s3").stream()
            .filter(method -> method.getParameterCount() > 0 && method.getParameterTypes()[0] == Xml.class)
            .filter(method -> Arrays.stream(method.getParameterTypes()).skip(1).allMatch(OTHER_ARGUMENTS::containsKey))
            .toList();
    private static final AclReader ACLS = new AclReader("ann", "ann", NoUsers.BUT_ROOT);
    private static final S3Request PUT = S3Request.parse(
            new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.PUT, "/photos?acl"),
            new Sender(InetAddress.getLoopbackAddress(), false, ""),
            List.of(),
            List.of());

    private XmlFuzz() {}

    public static void check(byte[] input) {
        Xml document;
        try {
            document = Xml.parse(input);
        } catch (MalformedXmlException refused) {
            return;
        }
        require(Xml.parse(document.toString().getBytes(UTF_8)).equals(document), "a stored document reads back");
        require(READERS.size() > 10, "the readers are found");
        mayRefuse(() -> XmlSchema.parse(input, document.name()));
        for (Method reader : READERS) {
            read(reader, document);
            document.children().stream().limit(1).forEach(child -> read(reader, child));
        }
        if (document.name().equals("AccessControlPolicy")) {
            mayRefuse(() -> ACLS.fromHeadersOr(input, PUT));
        }
    }

    private static void read(Method reader, Xml element) {
        Object[] arguments = Arrays.stream(reader.getParameterTypes())
                .map(type -> OTHER_ARGUMENTS.getOrDefault(type, element))
                .toArray();
        mayRefuse(() -> Parsers.call(reader, null, arguments));
    }

    private static void mayRefuse(Runnable reader) {
        try {
            reader.run();
        } catch (S3Exception | MalformedXmlException refused) {
            require(
                    Failures.explain(refused).orElseThrow().error().status() != 500,
                    "a document is never a fault of the node");
        }
    }

    public static List<byte[]> seeds() {
        return Parsers.utf8(
                """
                <?xml version="1.0" encoding="UTF-8"?>
                <LifecycleConfiguration xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Rule><ID>a</ID>
                <Status>Enabled</Status><Filter><And><Prefix>logs/</Prefix><Tag><Key>k</Key><Value>v</Value></Tag>
                <ObjectSizeGreaterThan>1</ObjectSizeGreaterThan><ObjectSizeLessThan>9</ObjectSizeLessThan></And></Filter>
                <Expiration><Days>3</Days></Expiration><NoncurrentVersionExpiration><NoncurrentDays>2</NoncurrentDays>
                <NewerNoncurrentVersions>1</NewerNoncurrentVersions></NoncurrentVersionExpiration></Rule>
                </LifecycleConfiguration>""",
                """
                <LifecycleConfiguration><Rule><Status>Disabled</Status><Prefix/><Expiration>
                <Date>2030-01-01T00:00:00Z</Date></Expiration><AbortIncompleteMultipartUpload>
                <DaysAfterInitiation>7</DaysAfterInitiation></AbortIncompleteMultipartUpload></Rule></LifecycleConfiguration>""",
                """
                <CORSConfiguration><CORSRule><AllowedOrigin>https://*.example.com</AllowedOrigin>
                <AllowedMethod>GET</AllowedMethod><AllowedHeader>*</AllowedHeader><ExposeHeader>ETag</ExposeHeader>
                <MaxAgeSeconds>30</MaxAgeSeconds></CORSRule></CORSConfiguration>""",
                """
                <WebsiteConfiguration><IndexDocument><Suffix>index.html</Suffix></IndexDocument><ErrorDocument>
                <Key>404.html</Key></ErrorDocument><RoutingRules><RoutingRule><Condition><KeyPrefixEquals>a/</KeyPrefixEquals>
                <HttpErrorCodeReturnedEquals>404</HttpErrorCodeReturnedEquals></Condition><Redirect><Protocol>https</Protocol>
                <HostName>example.com</HostName><ReplaceKeyPrefixWith>b/</ReplaceKeyPrefixWith>
                <HttpRedirectCode>302</HttpRedirectCode></Redirect></RoutingRule></RoutingRules></WebsiteConfiguration>""",
                "<WebsiteConfiguration><RedirectAllRequestsTo><HostName>example.com</HostName></RedirectAllRequestsTo>"
                        + "</WebsiteConfiguration>",
                """
                <AccessControlPolicy><AccessControlList><Grant><Grantee xmlns:xsi="x" xsi:type="CanonicalUser"><ID>ann</ID>
                </Grantee><Permission>READ</Permission></Grant><Grant><Grantee>
                <URI>http://acs.amazonaws.com/groups/global/AllUsers</URI></Grantee><Permission>WRITE_ACP</Permission></Grant>
                </AccessControlList></AccessControlPolicy>""",
                "<Tagging><TagSet><Tag><Key>a&amp;&#x9;é</Key><Value><![CDATA[<b>]]></Value></Tag><!-- c --></TagSet></Tagging>",
                """
                <CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>"0123456789abcdef0123456789abcdef"</ETag>
                <ChecksumCRC32>AAAAAA==</ChecksumCRC32></Part></CompleteMultipartUpload>""",
                "<Delete><Object><Key>a</Key><VersionId>null</VersionId><ETag>x</ETag></Object><Quiet>true</Quiet></Delete>",
                """
                <ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>
                <Mode>GOVERNANCE</Mode><Years>1</Years></DefaultRetention></Rule></ObjectLockConfiguration>""",
                "<Retention><Mode>COMPLIANCE</Mode><RetainUntilDate>2030-01-01T00:00:00.5+01:00</RetainUntilDate></Retention>",
                """
                <ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>aws:kms</SSEAlgorithm>
                <KMSMasterKeyID>k</KMSMasterKeyID></ApplyServerSideEncryptionByDefault><BlockedEncryptionTypes>
                <EncryptionType>SSE-C</EncryptionType></BlockedEncryptionTypes></Rule></ServerSideEncryptionConfiguration>""",
                "<OwnershipControls><Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule></OwnershipControls>",
                "<PublicAccessBlockConfiguration><BlockPublicAcls>true</BlockPublicAcls></PublicAccessBlockConfiguration>",
                "<!DOCTYPE a [<!ENTITY b 'c'><!ELEMENT a ANY><!ATTLIST a d CDATA 'e'>]><?f g?><a>&b;</a>");
    }
}
