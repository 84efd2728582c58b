kepler:
  data-directory: data/kepler
  buckets: [files]
spring.servlet.multipart.max-file-size: 10MB # the default is 1MB
