// The reserved names with which a room and the nodes that hold its sockets work.

/** A request of a node that holds sockets of the entity. */
export const roomName = '$room'
/** The timer that wakes an entity with connections. With a connection's id appended, the key of that connection's timer. */
export const connectionsTimer = '$connections 1'

/** Begins the `holder` of the lock that precedes an erasure. */
export const erasingHolder = 'erase on'
