package io.keplerfs.s3;

import com.google.common.primitives.Ints;
import io.keplerfs.PartUpload;

/** Reads the number of a part. */
final class PartNumber {
    static final String PARAMETER = "partNumber";

    private PartNumber() {}

    static int of(S3Request request) {
        return parse(request.parameter(PARAMETER).orElse(""));
    }

    static int parse(String text) {
        Integer number = Ints.tryParse(text.strip());
        if (number == null || number < 1 || number > PartUpload.MAX_PARTS) {
            throw S3Error.INVALID_ARGUMENT.because(
                    "a part number must be 1 to " + PartUpload.MAX_PARTS + ", not '" + text + "'");
        }
        return number;
    }
}
