/** What S3 offers to browsers: CORS, uploads from forms, and websites. */
@NullMarked
package io.keplerfs.gateway.s3.browser;

import org.jspecify.annotations.NullMarked;
