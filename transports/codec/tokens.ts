// The type byte that starts each value in a frame body. See docs/internals/wire.md for the layout.

/** Flags, then the offset of the text section. */
export const bodyHeadBytes = 5
/** Flag: discard all previously defined shapes. */
export const resetFlag = 1
/** Flag: the text section is UTF-16. */
export const wideFlag = 2

/** Integers from 0 to this value encode as themselves. */
export const smallLast = 0x7f
/** Base token for short strings: add the length. */
export const shortText = 0x80
export const shortTextLast = 31
/** Base token for records: add the shape id. */
export const shortShape = 0xa0
export const shortShapeLast = 63

export const tokens = {
  null: 0xe0,
  undefined: 0xe1,
  false: 0xe2,
  true: 0xe3,
  int16: 0xe4,
  int32: 0xe5,
  float: 0xe6,
  bigint: 0xe7,
  /** One byte of length, or four. */
  text: 0xe8,
  longText: 0xe9,
  list: 0xea,
  longList: 0xeb,
  /** A record with a two-byte shape id. */
  shape: 0xec,
  /** A record that defines a new shape: key count, keys, values. */
  newShape: 0xed,
  /** A record without a shape: a four-byte size, then alternating keys and values. */
  loose: 0xee,
  /** A tag byte, then the value. */
  tagged: 0xef,
  /** A four-byte length, then the data. Valid only after a binary tag. */
  bytes: 0xf0,
} as const

/** Maximum size of a value, excluding its text, binary data and members. */
export const valueBytes = 9

/** By token, the size of the number that follows it. */
export const operandBytes: Uint8Array = new Uint8Array(256)
for (const token of [tokens.text, tokens.list, tokens.newShape, tokens.tagged]) operandBytes[token] = 1
for (const token of [tokens.int16, tokens.shape]) operandBytes[token] = 2
for (const token of [tokens.int32, tokens.longText, tokens.longList, tokens.loose, tokens.bytes])
  operandBytes[token] = 4
for (const token of [tokens.float, tokens.bigint]) operandBytes[token] = 8

/** Lists of field names that a connection remembers, so that later messages need not repeat them. */
export const shapesMax = 1_024
/** Fields of an object whose names a connection remembers. A larger object is sent with its names each time. */
export const shapeKeysMax = 64
/** Values in one body, keys and tags included. */
export const bodyValuesMax = 4_194_304
/** Depth of an encoded message. Each level of its payload takes up to three, and the frame and a fault take the rest. */
export const bodyDepthMax = 208
