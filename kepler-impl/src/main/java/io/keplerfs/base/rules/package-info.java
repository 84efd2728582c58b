/**
 * Parses the documents in the settings of a bucket, and applies them. Every way into a bucket asks here, and docs/reference/ways.md
 * says which rule binds which way.
 *
 * <pre>
 * BucketSettings → {@link BucketRules} = encryption, {@link DefaultRetention}, {@link ObjectOwnership}, {@link PublicAccessBlock}, policy
 * rules of a source and of a target → {@link CopyGrants} → the grants that a copy keeps
 * a file and the options of a put → {@link AppendInheritance} → whether an append gives the same description
 * </pre>
 */
@NullMarked
package io.keplerfs.base.rules;

import org.jspecify.annotations.NullMarked;
