// Lists the public API, commands and routes. The listing is checked in, so that a review sees each change.
import { apiListing } from './api-listing.ts'
import { commandListing } from './command-listing.ts'
import type { SourceFile } from './source-tree.ts'

export const surfacePath = 'test/compatibility/public-surface.txt'

export async function publicSurface(files: readonly SourceFile[]): Promise<string[]> {
  return [...new Set([...apiListing(files), ...(await commandListing(files))])].toSorted()
}
