kepler:
  data-directory: data/kepler
  buckets: [files]
spring.servlet.multipart: {max-file-size: 20MB, max-request-size: 21MB} # by default 1MB and 10MB
