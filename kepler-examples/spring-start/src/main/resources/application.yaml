spring.servlet.multipart: {max-file-size: 20MB, max-request-size: 21MB} # by default 1MB and 10MB
spring.jpa.open-in-view: false # a slow download then holds no database connection
