// SHA-256 (FIPS 180-4), with the letters of the standard. A page over plain HTTP has no crypto.subtle.
const PRIMES = [];
for (let candidate = 2; PRIMES.length < 64; candidate++) {
  if (PRIMES.every(prime => candidate % prime !== 0)) PRIMES.push(candidate);
}

const fractionBits = value => (value % 1) * 2 ** 32;
const rotate = (word, bits) => (word >>> bits) | (word << (32 - bits));
const K = Int32Array.from(PRIMES, prime => fractionBits(Math.cbrt(prime)));
const W = new Int32Array(64);

function padded(buffer) {
  const message = new Uint8Array(Math.ceil((buffer.byteLength + 9) / 64) * 64);
  message.set(new Uint8Array(buffer));
  message[buffer.byteLength] = 0x80;
  const view = new DataView(message.buffer);
  view.setBigUint64(message.length - 8, BigInt(buffer.byteLength * 8));
  return view;
}

function schedule(message, offset) {
  for (let t = 0; t < 16; t++) W[t] = message.getInt32(offset + 4 * t);
  for (let t = 16; t < 64; t++) {
    const sigma0 = rotate(W[t - 15], 7) ^ rotate(W[t - 15], 18) ^ (W[t - 15] >>> 3);
    const sigma1 = rotate(W[t - 2], 17) ^ rotate(W[t - 2], 19) ^ (W[t - 2] >>> 10);
    W[t] = W[t - 16] + sigma0 + W[t - 7] + sigma1;
  }
}

function compress(hash) {
  let [a, b, c, d, e, f, g, h] = hash;
  for (let t = 0; t < 64; t++) {
    const t1 = h + (rotate(e, 6) ^ rotate(e, 11) ^ rotate(e, 25)) + ((e & f) ^ (~e & g)) + K[t] + W[t];
    const t2 = (rotate(a, 2) ^ rotate(a, 13) ^ rotate(a, 22)) + ((a & b) ^ (a & c) ^ (b & c));
    h = g; g = f; f = e; e = (d + t1) | 0;
    d = c; c = b; b = a; a = (t1 + t2) | 0;
  }
  return [a, b, c, d, e, f, g, h].map((word, index) => (word + hash[index]) | 0);
}

/** Returns the hash of an ArrayBuffer in hexadecimal. */
export function sha256(buffer) {
  const message = padded(buffer);
  let hash = PRIMES.slice(0, 8).map(prime => fractionBits(Math.sqrt(prime)) | 0);
  for (let offset = 0; offset < message.byteLength; offset += 64) {
    schedule(message, offset);
    hash = compress(hash);
  }
  return hash.map(word => (word >>> 0).toString(16).padStart(8, '0')).join('');
}
