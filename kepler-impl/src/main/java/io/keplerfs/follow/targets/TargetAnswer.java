package io.keplerfs.follow.targets;

import java.io.InputStream;

/**
 * What a target has answered to one request.
 *
 * @param body the bytes as the server has sent them. Whoever gets the answer closes it
 */
public record TargetAnswer(int statusCode, AnswerHeaders headers, InputStream body) {}
