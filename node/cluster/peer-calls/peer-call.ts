// Declares a call between nodes. The caller and the server import the same declaration, so the compiler checks both.
//
// A feature that loads on demand keeps its declarations in a separate file, so that serving them loads nothing.
// A node of the previous release answers a new call with `call-unknown`.

export interface PeerCall<Request, Reply> {
  /** The name on the wire. Nodes of the previous release use it too, so it never changes. */
  readonly name: string
  /** `any` admits `local` and `proxy` nodes too. */
  readonly callers: 'any' | 'trusted'
  /** Returns undefined for a malformed request. */
  readonly parse?: ((input: unknown) => Request | undefined) | undefined
  /** Never set. It ties the declaration to exactly these types. */
  readonly types?: (request: Request, reply: Reply) => [Request, Reply]
}

/** A request from an untrusted node can have any shape, so a call that admits such nodes must have a parser. */
type PeerCallOptions<Request> =
  | { readonly callers: 'trusted'; readonly parse?: (input: unknown) => Request | undefined }
  | { readonly callers: 'any'; readonly parse: (input: unknown) => Request | undefined }

/** Use `null` for a request or reply without content. A reply of `undefined` arrives as `null`. */
export function definePeerCall<Request, Reply>(
  name: string,
  options: PeerCallOptions<NoInfer<Request>>,
): PeerCall<Request, Reply> {
  return { name, ...options }
}
