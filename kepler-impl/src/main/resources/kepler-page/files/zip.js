// Packs files into a ZIP archive without compression, as PKWARE's APPNOTE.TXT describes it. All numbers are little-endian.
const CRC_TABLE = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0);
  return crc;
});

const VERSION = 20;
const MADE_ON_UNIX = 0x300;
const NAME_IS_UTF8 = 0x800;
const [FILE_MODE, FOLDER_MODE] = [0o100644, 0o40755];

const u16 = value => [value & 0xff, (value >>> 8) & 0xff];
const u32 = value => [...u16(value), ...u16(value >>> 16)];

/** Reads a response, and returns its `blob` and `crc`. The browser may keep a blob on its disk. */
export async function readContent(response) {
  let crc = -1;
  const transform = (bytes, output) => {
    for (let at = 0; at < bytes.length; at++) crc = (crc >>> 8) ^ CRC_TABLE[(crc ^ bytes[at]) & 0xff];
    output.enqueue(bytes);
  };
  const blob = await new Response(response.body.pipeThrough(new TransformStream({ transform }))).blob();
  return { blob, crc: ~crc };
}

/** A key can have parts that would lead out of the folder into which the archive is unpacked. */
const harmless = name => name.replace(/^\w:|\\/g, encodeURIComponent).replace(/(?<=^|\/)(\.{0,2}\/|\.{1,2}$)/g, '_$&');

function dosTime(time) {
  const day = (Math.max(0, time.getFullYear() - 1980) << 9) | ((time.getMonth() + 1) << 5) | time.getDate();
  return [...u16((time.getHours() << 11) | (time.getMinutes() << 5) | (time.getSeconds() >> 1)), ...u16(day)];
}

/** Each file has `name`, `modifiedAt`, `blob` and `crc`. The format allows 65,535 files and 4 GB. */
export function zip(files) {
  const parts = [];
  const directory = [];
  let offset = 0;
  for (const { name, modifiedAt, blob, crc } of files) {
    const path = new TextEncoder().encode(harmless(name));
    const facts = [
      ...u16(VERSION), ...u16(NAME_IS_UTF8), ...u16(0), ...dosTime(new Date(modifiedAt)),
      ...u32(crc), ...u32(blob.size), ...u32(blob.size), ...u16(path.length), ...u16(0),
    ];
    const header = Uint8Array.of(...u32(0x04034b50), ...facts, ...path);
    const mode = name.endsWith('/') ? FOLDER_MODE : FILE_MODE;
    directory.push(Uint8Array.of(
      ...u32(0x02014b50), ...u16(MADE_ON_UNIX | VERSION), ...facts, ...u16(0), ...u16(0), ...u16(0),
      ...u32(mode << 16), ...u32(offset), ...path));
    parts.push(header, blob);
    offset += header.length + blob.size;
  }
  const listing = new Blob(directory);
  const end = Uint8Array.of(
    ...u32(0x06054b50), ...u32(0), ...u16(files.length), ...u16(files.length), ...u32(listing.size), ...u32(offset), ...u16(0));
  return new Blob([...parts, listing, end], { type: 'application/zip' });
}
