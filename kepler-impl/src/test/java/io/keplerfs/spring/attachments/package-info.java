/** Tests {@code @Attachment} with public types only, because .ci/boot also compiles and runs this package with Spring Boot 4. */
@NullMarked
package io.keplerfs.spring.attachments;

import org.jspecify.annotations.NullMarked;
