/**
 * Tells a receiver of each change of a bucket. {@link io.keplerfs.follow.webhook.WebhookDelivery} decides what to send, EventJson has the
 * format, and Receiver signs and posts it.
 *
 * <p>The feed tells only the latest state of a key. So a put with a quick change of notes looks like a change of notes
 * alone, and the follower must know which versions it has announced ({@code ToldVersions}).
 *
 * <p>After a scan that has read every owner to its end, all earlier versions count as announced. A write gets its time
 * before it commits, so this covers only versions that are at least a minute older than the scan. A partial scan proves
 * nothing, because an edit moves its key to the end of the feed. In doubt, the event is sent.
 */
@NullMarked
package io.keplerfs.follow.webhook;

import org.jspecify.annotations.NullMarked;
