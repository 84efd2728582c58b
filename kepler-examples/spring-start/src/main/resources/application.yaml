kepler:
  data-directory: data/kepler
  buckets: [files]
