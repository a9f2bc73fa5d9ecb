// Chooses the encoding of a file that has an entry in `encodings`.
import { decodeFile, provesUtf8 } from '../../../shared/text/encoding.ts'

/** The file for which a code page was named may since have been replaced by an export in UTF-8. */
export async function ownEncoding(path: string, named: string): Promise<string> {
  try {
    for await (const _ of decodeFile(path, named));
  } catch (error) {
    // The reader reports any other error, with the name of the file.
    if (provesUtf8(error)) return 'utf-8'
  }
  return named
}
