// Feed names. A feed is AUTHOR/graph for graph changes, or AUTHOR/RECIPIENT for messages.
// A folder that was restored appends to continuations, named FEED.SUFFIX, because peers may have later entries of
// the earlier feeds. Access to a feed includes its continuations.

export const graphFeed = (device: string): string => `${device}/graph`
export const authorOf = (feed: string): string => feed.slice(0, 64)
/** The name without the suffix of a continuation. */
export const baseOf = (feed: string): string => feed.replace(/\..*/, '')
export const isGraphFeed = (feed: string): boolean => baseOf(feed).endsWith('/graph')
export const isFeedName = (feed: string): boolean =>
  /^[\da-f]{64}\/(graph|[\da-f]{64})(\.[\da-f]{24})?$/.test(feed)
