// RFC 9162 Merkle trees with SHA-256 and hexadecimal hashes. Everything in this folder also runs in browsers.

/** The leaves from `start` up to, but not including, `end`. */
export type Range = readonly [start: number, end: number]

export interface TreeHead {
  readonly size: number
  readonly root: string
}

export interface Hasher {
  /** SHA-256 of a zero byte and the text. */
  leaf(text: string): string
  /** SHA-256 of a one byte and both hashes. */
  parent(left: string, right: string): string
}

const emptyRoot = 'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855'

/** Computes a root incrementally, in logarithmic memory. */
export class RootBuilder {
  size = 0
  readonly #hasher: Hasher
  /** The roots of the complete subtrees, largest first. */
  readonly #peaks: string[] = []

  constructor(hasher: Hasher) {
    this.#hasher = hasher
  }

  get root(): string {
    return this.size === 0
      ? emptyRoot
      : this.#peaks.reduceRight((right, left) => this.#hasher.parent(left, right))
  }

  add(hash: string): void {
    for (let count = this.size++; count % 2 === 1; count = (count - 1) / 2) {
      hash = this.#hasher.parent(this.#peaks.pop() ?? '', hash)
    }
    this.#peaks.push(hash)
  }
}

export function rootOf(hasher: Hasher, hashes: readonly string[]): string {
  const builder = new RootBuilder(hasher)
  for (const hash of hashes) builder.add(hash)
  return builder.root
}

/** The subtrees whose roots prove that a leaf is in a tree, from the leaf upwards. */
export function inclusionRanges(index: number, size: number): Range[] {
  return descend(index, size, ([start, end]) => end - start === 1).siblings
}

/** The subtrees whose roots prove that a tree extends an earlier one, which must not be empty. */
export function consistencyRanges(oldSize: number, size: number): Range[] {
  const { reached, siblings } = descend(oldSize - 1, size, ([, end]) => end === oldSize)
  // A subtree that starts at 0 is the old tree itself, whose root the verifier has.
  return reached[0] === 0 ? siblings : [reached, ...siblings]
}

export function checkInclusion(
  hasher: Hasher,
  leaf: { index: number; hash: string },
  head: TreeHead,
  proof: readonly string[],
): boolean {
  const { index } = leaf
  if (!isCount(index) || !isCount(head.size) || index >= head.size) return false
  const ranges = inclusionRanges(index, head.size)
  if (proof.length !== ranges.length || ![leaf.hash, ...proof].every(isHash)) return false
  let root = leaf.hash
  for (const [step, [start]] of ranges.entries()) {
    const sibling = proof[step] ?? ''
    root = start < index ? hasher.parent(sibling, root) : hasher.parent(root, sibling)
  }
  return root === head.root
}

export function checkConsistency(
  hasher: Hasher,
  old: TreeHead,
  head: TreeHead,
  proof: readonly string[],
): boolean {
  if (!isCount(old.size) || !isCount(head.size) || old.size === 0 || old.size > head.size) return false
  if (old.size === head.size) return proof.length === 0 && old.root === head.root
  const { reached, siblings } = descend(old.size - 1, head.size, ([, end]) => end === old.size)
  const [first = '', ...hashes] = reached[0] === 0 ? [old.root, ...proof] : proof
  if (hashes.length !== siblings.length || ![first, ...hashes].every(isHash)) return false
  let [oldRoot, root] = [first, first]
  for (const [step, [start]] of siblings.entries()) {
    const sibling = hashes[step] ?? ''
    if (start < old.size) oldRoot = hasher.parent(sibling, oldRoot)
    root = start < old.size ? hasher.parent(sibling, root) : hasher.parent(root, sibling)
  }
  return oldRoot === old.root && root === head.root
}

export function isHash(value: unknown): boolean {
  return typeof value === 'string' && /^[0-9a-f]{64}$/.test(value)
}

export function isCount(value: unknown): boolean {
  return Number.isSafeInteger(value) && (value as number) >= 0
}

/** Walks from the root towards a leaf until `isTarget` holds. The siblings on the way are returned lowest first. */
function descend(
  index: number,
  size: number,
  isTarget: (range: Range) => boolean,
): { reached: Range; siblings: Range[] } {
  const siblings: Range[] = []
  let [start, end] = [0, size]
  while (!isTarget([start, end])) {
    let leftSize = 1
    while (leftSize * 2 < end - start) leftSize *= 2
    const middle = start + leftSize
    siblings.unshift(index < middle ? [middle, end] : [start, middle])
    if (index < middle) end = middle
    else start = middle
  }
  return { reached: [start, end], siblings }
}
