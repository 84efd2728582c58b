/**
 * Uses a cluster from another process, through the HTTP gateways of its nodes.
 *
 * <pre>
 * call:      RemoteCluster, RemoteBucket, RemoteFile, ... → RequestFactory (ApiUrls, FileHeaders, UploadBody) → GatewayRequest
 * sending:   GatewayClient (threads of async calls) → FailoverCall → GatewaySelector (which gateway is next)
 *            → Attempt → Connections → OkHttp. HedgedCall lets the attempts of a lease overlap
 * response:  ResponseJson, FileHeaders, RemoteStream (content), ProblemResponse → exception of the API
 * events:    EventPoller → ClusterChanges → listeners
 * </pre>
 */
@NullMarked
package io.keplerfs.client;

import org.jspecify.annotations.NullMarked;
