apiVersion: v2
name: kepler
description: KeplerFS, a replicated file store with an HTTP gateway and an S3 endpoint
# A release replaces both versions. Here, appVersion is the tag of the image that you build yourself.
version: 0.0.0
appVersion: "1"
