/**
 * Parses the documents in the settings of a bucket, and applies them. Every way into a bucket asks here, and docs/reference/ways.md#ways-in
 * says which rule binds which way.
 *
 * <pre>
 * BucketSettings → {@link BucketRules} = encryption, {@link DefaultRetention}, {@link ObjectOwnership}, {@link PublicAccessBlock}, policy
 * rules of a source and of a target → {@link CopyGrants} → the grants that a copy keeps
 * a file and the options of a put → {@link AppendInheritance} → whether an append gives the same description
 * </pre>
 *
 * <p>The rules are parsed below the gateway because copies, imports and restores need them too. {@code BucketSettings}
 * must read the encryption rule without {@code kepler-impl}, so the XML parser lies in {@code kepler-api}, which
 * therefore needs the module {@code java.xml}.
 *
 * <p>When a writer changes part of a public object, keeping the public grant would let every writer publish any
 * content. Dropping it would close the file to its readers without a word. So the change is refused, unless the
 * writer's access key has the permission {@code buckets}.
 */
@NullMarked
package io.keplerfs.base.rules;

import org.jspecify.annotations.NullMarked;
