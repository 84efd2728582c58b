package io.keplerfs.gateway.s3.protocol;

import static io.keplerfs.gateway.s3.S3Cluster.ANN;
import static io.keplerfs.gateway.s3.S3Cluster.ANONYMOUS;

import io.keplerfs.gateway.s3.S3Client;
import io.keplerfs.gateway.s3.TestUpload;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Sends what an operation does not take. After each test, the object must be as it was. */
class InputsTest {
    private final String bucket = ANN.newBucket("x-amz-acl", "public-read-write");
    private final String object = bucket + "/k";

    InputsTest() {
        ANN.put(object).body("whole").send().isOk();
    }

    @AfterEach
    void theObjectIsUnchanged() {
        ANN.get(object).send().isOk().hasBody("whole");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            PUT,    /k?partNumber=2,                     partNumber
            PUT,    /k?uploadid=1,                       uploadid
            PUT,    /k?list-type=1,                      list-type
            PUT,    /k?somethingNew,                     somethingNew
            PUT,    /k?x-id=UploadPart,                  x-id
            PUT,    /k?acl&tagging,                      tagging
            DELETE, /k?x-id=AbortMultipartUpload,        x-id
            DELETE, /k?partNumber=1,                     partNumber
            DELETE, /k?versionID=1,                      versionID
            DELETE, /k?somethingNew,                     somethingNew
            DELETE, /?x-id=DeleteObject,                 x-id
            DELETE, /?versionId=null,                    versionId
            GET,    /k?x-id=ListParts,                   x-id
            GET,    ?start-after=k,                      start-after
            GET,    ?continuation-token=k,               continuation-token
            GET,    ?list-type=2&marker=k,               marker
            """)
    void aStrayParameterIsRefused(String method, String target, String stray) {
        ANN.request(method, bucket + target)
                .body("")
                .send()
                .isError(S3Error.INVALID_ARGUMENT)
                .has("ArgumentName", stray);
    }

    @Test
    void whatClientsAndBrowsersAddIsIgnored() {
        ANN.put(object + "?x-id=PutObject&user=17&x-trace").body("whole").send().isOk();
        ANN.get(object + "?1700000000&utm_source=mail").send().isOk();
        String upload = new TestUpload(object).target();
        ANN.put(upload + "&partNumber=1").header("If-Match", "other").send().isOk();
        ANN.delete(upload).header("If-Match", "other").send().hasStatus(204);
        ANN.head(object + "?x-id=GetObject").send().isOk();
        ANN.get(bucket + "?list-type=2&marker=&x-id=SomethingNew").send().has("Contents/Key", "k");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            PUT,    /k,          Content-Range,       bytes 0-1/9
            PUT,    /k,          If-Unmodified-Since, 'Sat, 01 Jan 2000 00:00:00 GMT'
            PUT,    /k?tagging,  If-Match,            other
            POST,   /k?uploads,  If-None-Match,       *
            POST,   ?delete,     If-Match,            other
            DELETE, /k,          If-None-Match,       *
            DELETE, /k,          If-Unmodified-Since, 'Sat, 01 Jan 2000 00:00:00 GMT'
            """)
    void aHeaderThatCannotBeHonouredIsRefused(String method, String target, String header, String value) {
        ANN.request(method, bucket + target)
                .header(header, value)
                .body("")
                .send()
                .isError(S3Error.NOT_IMPLEMENTED)
                .has("Header", header);
    }

    @Test
    void aCopyHasAKeyAndNoRange() {
        ANN.put(S3Client.newBucketName())
                .header("x-amz-copy-source", object)
                .send()
                .isError(S3Error.INVALID_REQUEST);
        ANN.put(bucket + "/copy")
                .headers("x-amz-copy-source", object, "x-amz-copy-source-range", "bytes=0-1")
                .send()
                .isError(S3Error.INVALID_ARGUMENT);
    }

    @Test
    void aFlagThatWouldLeaveABucketUnlockedIsRefused() {
        ANN.put(S3Client.newBucketName())
                .header("x-amz-bucket-object-lock-enabled", "yes")
                .send()
                .isError(S3Error.INVALID_ARGUMENT);
    }

    @Test
    void noGrantLetsAnAnonymousCallerCopyOrBeginAnUpload() {
        ANN.put(bucket + "/open").header("x-amz-acl", "public-read").send().isOk();

        ANONYMOUS
                .put(object)
                .header("x-amz-copy-source", bucket + "/open")
                .send()
                .isError(S3Error.ACCESS_DENIED);
        ANONYMOUS.post(object + "?uploads").send().isError(S3Error.ACCESS_DENIED);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            POST, ?delete,            Delete,                    <Object><Key>k</Key><VersionID>1</VersionID></Object>
            POST, ?delete,            Delete,                    <Object><Key>k</Key><Key>b</Key></Object>
            PUT,  ?versioning,        VersioningConfiguration,   <Status>Enabled</Status><MfaDelete>On</MfaDelete>
            PUT,  ?ownershipControls, OwnershipControls,         <Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule><Rule/>
            PUT,  /k?tagging,         Tagging,                   <TagSet><Tag><Key>a</Key><Val>b</Val></Tag></TagSet>
            PUT,  ?versioning,        VersioningConfiguration,   <status>Enabled</status>
            PUT,  /k?tagging,         Tagging,                   <TagSet>a=b</TagSet>
            """)
    void noElementThatMattersIsPassedOver(String method, String target, String root, String content) {
        ANN.request(method, bucket + target)
                .body("<" + root + ">" + content + "</" + root + ">")
                .send()
                .isError(S3Error.MALFORMED_XML);
    }
}
