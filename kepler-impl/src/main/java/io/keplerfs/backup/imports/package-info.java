/**
 * Copies a plain bucket of any S3 server into the cluster. It runs in the caller's process, with the walk and the S3 client of a restore.
 *
 * <pre>
 * ImportRun      merges the listings of source and bucket, and hands each key to the walk
 * ObjectImport   decides for one key, and copies;  ImportMark is what it remembers;  ETagCheck checks the bytes
 * ImportTally    counts, and calls the listeners
 * </pre>
 */
@NullMarked
package io.keplerfs.backup.imports;

import org.jspecify.annotations.NullMarked;
