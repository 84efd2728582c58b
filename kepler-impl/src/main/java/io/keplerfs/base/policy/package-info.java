/**
 * Reads and evaluates the policies of buckets, which are written in the language of AWS. It knows nothing of HTTP or of the store,
 * and docs/reference/s3.md has the rules.
 *
 * <pre>
 * text → {@link PolicyJson} → {@link Policy} = list of {@link Statement}
 * Statement = users, actions and resources ({@link Wildcard}), and a list of {@link Condition}
 * Condition = {@link Operator}, {@link ConditionKey} and values
 * {@link AccessRequest} → Policy, within the steps of an {@link Evaluation} → allow, deny or no opinion
 * </pre>
 */
@NullMarked
package io.keplerfs.base.policy;

import org.jspecify.annotations.NullMarked;
