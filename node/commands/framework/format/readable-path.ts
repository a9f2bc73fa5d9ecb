// Shows percent-encoded entity keys as people wrote them. Also used in the browser.

/** For display and search only. Slashes, percent signs and invisible characters stay encoded. */
export function readablePath(path: string): string {
  if (!path.includes('%')) return path
  try {
    return path.replaceAll(/(%[\dA-F]{2})+/g, (run) =>
      decodeURIComponent(run).replaceAll(/[%/\p{Cc}\p{Cf}]/gu, encodeURIComponent),
    )
  } catch {
    // Long keys have a compact form that is not UTF-8.
    return path
  }
}
