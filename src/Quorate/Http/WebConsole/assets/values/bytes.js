// Lossless conversions of values, which the console always holds as bytes.

/** @param {string} text @returns {Uint8Array} */
export function fromBase64(text) {
  const binary = atob(text);
  return new Uint8Array(binary.length).map((_, index) => binary.charCodeAt(index));
}

/** @param {Uint8Array} bytes */
export function toBase64(bytes) {
  const step = 8192; // a call takes a limited number of arguments
  let binary = '';
  for (let at = 0; at < bytes.length; at += step) binary += String.fromCharCode(...bytes.subarray(at, at + step));
  return btoa(binary);
}

/** @param {string} text @returns {Uint8Array} */
export const encodeText = text => new TextEncoder().encode(text);

/**
 * Decodes UTF-8, and keeps a byte order mark. Returns null if the bytes are not UTF-8.
 * @param {Uint8Array} bytes
 * @param {boolean} [isTruncated] Whether the last character may be incomplete.
 */
export function decodeText(bytes, isTruncated = false) {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes, { stream: isTruncated });
  } catch {
    return null;
  }
}

/** @param {Uint8Array} bytes */
export const toHex = bytes => Array.from(bytes, byte => byte.toString(16).padStart(2, '0')).join(' ');

/** @param {Uint8Array} a @param {Uint8Array} b */
export const sameBytes = (a, b) => a === b || (a.length === b.length && a.every((byte, index) => byte === b[index]));

/** Copies a value for a request body or a download. @param {Uint8Array} bytes */
export const toBlob = bytes => new Blob([bytes.slice()], { type: 'application/octet-stream' });
