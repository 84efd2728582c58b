package io.keplerfs.files.format;

import io.keplerfs.InvalidRequestException;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.base.wire.UploadPositions;
import io.keplerfs.spi.RegisterKey;
import java.util.Locale;

/**
 * Names an upload in parts, and the registers that it uses.
 *
 * <pre>
 * record   bucket "$uploads.BUCKET"   key as in {@link UploadPositions} a {@link io.keplerfs.files.write.PartUploadRecord}
 * part     bucket "$parts.BUCKET"     key "ID/00017/KEY"          an ordinary manifest
 * </pre>
 *
 * <p>The manifest of a part is never inline. Its metadata has its {@code tag}, and {@code kept} if it is a range of the
 * version that the upload replaces. Such a part does not count towards the usage for a minute.
 *
 * @param bucket the {@linkplain BucketNames space} of the bucket
 * @param id 32 hexadecimal digits
 */
public record PartUploadName(String bucket, String key, String id) {
    public static final String RECORDS = "$uploads.";
    public static final String PARTS = "$parts.";

    private static final int ID_LENGTH = UploadPositions.ID_LENGTH;
    private static final int NUMBER_END = ID_LENGTH + "/00017".length();

    public static boolean isRecord(RegisterKey register) {
        return register.bucket().startsWith(RECORDS);
    }

    public static boolean isPart(RegisterKey register) {
        return register.bucket().startsWith(PARTS);
    }

    /** The space of the bucket that a file, a record or a part belongs to. */
    public static String spaceOf(RegisterKey register) {
        String bucket = register.bucket();
        return isRecord(register) || isPart(register) ? bucket.substring(bucket.indexOf('.') + 1) : bucket;
    }

    /** The upload that a record or a part belongs to. */
    public static PartUploadName of(RegisterKey register) {
        String bucket = spaceOf(register);
        String name = register.key();
        return isPart(register)
                ? new PartUploadName(bucket, name.substring(NUMBER_END + 1), name.substring(0, ID_LENGTH))
                : new PartUploadName(bucket, UploadPositions.keyOf(name), UploadPositions.idOf(name));
    }

    public static int numberOf(RegisterKey part) {
        return Integer.parseInt(part.key().substring(ID_LENGTH + 1, NUMBER_END));
    }

    public void check() throws InvalidRequestException {
        NameRules.checkFile(bucket, key);
        if (!id.matches("[0-9a-f]{32}")) {
            throw new InvalidRequestException("the id of an upload has 32 hexadecimal digits in lower case");
        }
    }

    public RegisterKey record() {
        return BucketRecord.UNRECORDED.registerOf(RECORDS + bucket, UploadPositions.of(key, id));
    }

    public RegisterKey part(int number) {
        return BucketRecord.UNRECORDED.registerOf(
                PARTS + bucket, String.format(Locale.ROOT, "%s/%05d/%s", id, number, key));
    }

    @Override
    public String toString() {
        return "upload " + id + " of " + BucketNames.bucketOf(bucket) + "/" + key;
    }
}
