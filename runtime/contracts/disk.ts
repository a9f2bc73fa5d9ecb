// File system interfaces. node/ has the real implementations and the test kit one that injects crashes and errors.

/** Files that are read or written whole. */
export interface Disk {
  /**
   * Reads a whole file as UTF-8.
   * @throws {Fault} `file-unreadable` it is not there, no file, longer than `bytesMax` or not to be read
   */
  read(path: string, bytesMax: number): Promise<string>

  /**
   * Appends to an owner-only file, creating it and its folders if needed.
   * @throws {Fault} `file-unwritable`
   */
  append(path: string, text: string): Promise<void>

  /**
   * Atomically replaces an owner-only file.
   * @throws {Fault} `file-unwritable`
   */
  replace(path: string, text: string): Promise<void>

  /** The names in a folder, sorted, those of folders with a `/` at the end; empty if it cannot be read. */
  list(path: string): Promise<string[]>
}

/** `write` opens an existing file read-write; `create` does the same for a file that must not exist. */
export type OpenMode = 'read' | 'write' | 'create'

/**
 * `not-a-file` means a folder, device, pipe or symbolic link. `other` includes device errors, a file where a folder
 * is expected, and a closed file.
 */
export type DiskErrorKind = 'missing' | 'exists' | 'forbidden' | 'full' | 'read-only' | 'not-a-file' | 'other'

/**
 * Random-access files with explicit durability. A machine crash can lose, keep or tear each unsynced write
 * independently. Writes are immediately visible to other processes.
 *
 * All methods throw `disk-failed` (see `diskErrorKindOf`) and never retry.
 */
export interface DurableDisk {
  /**
   * New files are owner-only, and their names are durable after `syncFolder`. A symbolic link in the last path
   * segment is not followed.
   * @throws {Fault} `disk-failed`
   */
  open(path: string, mode: OpenMode): Promise<DiskFile>
  /** Durably creates an owner-only folder and any missing parents. An existing folder is kept. */
  makeFolder(path: string): Promise<void>
  /** Names in a folder, sorted, those of folders with a `/` at the end. */
  names(path: string): Promise<string[]>
  /** Replaces any file at `to`. Durable after `syncFolder` on both folders. */
  rename(from: string, to: string): Promise<void>
  /** Removes recursively; open handles remain valid. Durable after `syncFolder` on the parent. */
  remove(path: string): Promise<void>
  /** Makes directory entries durable, but not file contents. */
  syncFolder(path: string): Promise<void>
  /**
   * Locks a folder until `release` or process exit. Not reentrant. The file `lock` identifies the holder.
   * @throws {Fault} `folder-locked` a live process, possibly this one, holds it; the details include its pid
   */
  lock(folder: string): Promise<DiskLock>
}

export interface DiskLock {
  /** Idempotent. */
  release(): Promise<void>
}

export interface DiskFile {
  /**
   * Returns the bytes written: possibly fewer than given, but at least one for non-empty input. Do not modify the
   * buffer meanwhile. A gap past the end is zero-filled. A failed write may be partial.
   */
  write(bytes: Uint8Array, offset: number): Promise<number>
  /** Returns the bytes read, which is less than the buffer length only at end of file. */
  read(into: Uint8Array, offset: number): Promise<number>
  /**
   * Makes all earlier writes durable. After a failure, writes since the last successful sync may be lost even if a
   * later sync succeeds.
   */
  sync(): Promise<void>
  /** Sets the length, zero-filling any extension. Durable after `sync`. */
  truncate(length: number): Promise<void>
  size(): Promise<number>
  /** Waits for pending operations and closes without syncing. Idempotent. */
  close(): Promise<void>
}
