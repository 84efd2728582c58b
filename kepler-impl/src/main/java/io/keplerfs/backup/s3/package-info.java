/**
 * Keeps the copies of a mirror at any server with the API of S3.
 *
 * <pre>
 * S3Site       the calls of a mirror
 * S3Source     the calls of an import;  StoredDownload for gzip;  PlainHeaders and SourceTags for what its objects have besides their bytes
 * objects      ObjectUpload, ObjectContent;  ObjectHead and DescriptionHeader for what a file has besides its bytes
 * listings     SiteListing → PageGaps, GoogleVersions → ServerPages → ListingAnswer → ServerPage
 *              ListedNames and KeySpelling decode keys;  ListingProgress notices a listing that jumps or goes back
 * names        EscapedNames and ProviderNames for keys that servers change;  FolderClashes for a file beside a folder of its name
 * requests     SiteRequest → S3Sender signs and repeats → TargetConnections;  S3Address;  ErrorAnswer says whose fault it is
 * </pre>
 *
 * <p>S3 servers disagree on how they encode keys and the marker at which the next page begins, and a misread marker
 * silently loses objects. So KeplerFS infers the encoding from the keys of the page, and lists again from the last key
 * to see whether the next page has skipped any. That costs one small request for each page, except at AWS and MinIO. A
 * server that omits a key from both listings goes unnoticed.
 */
@NullMarked
package io.keplerfs.backup.s3;

import org.jspecify.annotations.NullMarked;
