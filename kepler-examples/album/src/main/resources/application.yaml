kepler:
  buckets: [ pictures, incoming ]

spring:
  application.name: album
  mvc.problemdetails.enabled: true
  servlet.multipart:
    max-file-size: 20MB
    max-request-size: 21MB

management.endpoint.health.probes.enabled: true
