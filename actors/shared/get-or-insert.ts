/** The key's value, which is `value` if the map had none. `Map.getOrInsert` needs Node.js 26. */
export function getOrInsert<K, V>(map: Map<K, V>, key: K, value: NoInfer<V>): V {
  if (!map.has(key)) map.set(key, value)
  return map.get(key) as V
}
