kepler:
  data-directory: data/kepler
  buckets: [files]
spring.servlet.multipart: {max-file-size: 20MB, max-request-size: 21MB} # by default 1MB and 10MB
kepler.uploads.documents:             # removes the files that no row names
  path: files/documents/
  keys: SELECT file_key FROM document # must return every key that is in use
