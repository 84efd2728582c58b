// Makes the pages of buckets, keys and versions two entries long, and lets a test answer in place of the node.
window.planted = (() => {
  const PAGED = /^\/v1\/(buckets|usage|access-keys|versions\/.*)$/;
  const answers = new Map();
  const realFetch = fetch;
  let filesPerPage;
  let unknownField;

  window.fetch = async (address, options) => {
    const url = new URL(address, location.href);
    const answer = answers.get(url.pathname)?.(url);
    if (answer) return answer;
    if (unknownField && JSON.parse(options?.body ?? '{}')[unknownField]) {
      return problem(400, 'invalid-request', `unknown field '${unknownField}'. Allowed are name, rights`);
    }
    if (PAGED.test(url.pathname) && url.search) url.searchParams.set('limit', 2);
    if (filesPerPage && url.searchParams.has('delimiter')) url.searchParams.set('limit', filesPerPage);
    return realFetch(url, options);
  };

  const problem = (status, kind, detail = 'planted') => Response.json(
    { type: `urn:keplerfs:problem:${kind}`, detail },
    { status, headers: { 'Content-Type': 'application/problem+json' } });

  return {
    noRoute: path => answers.set(path, () => problem(404, 'no-such-route')),
    refuse: (path, status, kind, detail) => answers.set(path, () => problem(status, kind, detail)),
    refuseField: name => (unknownField = name),
    listFilesBy: count => (filesPerPage = count),
    forget: path => answers.delete(path),
  };
})();
