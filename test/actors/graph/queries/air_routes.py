# Prints generated queries on air-routes, each with the rows that NetworkX gives.
import collections, csv, json, random, sys
import networkx as nx

def rows(name):
    return csv.DictReader(open(f'{sys.argv[1]}/{name}.csv', encoding='utf8'))

ports = {row['~id']: row for row in rows('nodes') if row['~label'] == 'airport'}
routes = nx.DiGraph()
routes.add_nodes_from(ports)
routes.add_weighted_edges_from((row['~from'], row['~to'], int(row['dist:int'])) for row in rows('edges') if row['~label'] == 'route')
both_ways = routes.to_undirected()
cases = []

def add(expected, match, where, select, **more):
    random.shuffle(where)
    cases.append([{'match': match, 'where': where, 'select': select, 'order': select[:1], 'limit': 10000, **more}, expected])

random.seed(1)
for _ in range(40):
    a, b = random.sample(list(ports), 2)
    is_a, is_b = ['a.code', '=', ports[a]['code:string']], ['b.code', '=', ports[b]['code:string']]
    country, hops, undirected = ports[a]['country:string'], random.randint(1, 4), random.random() < 0.5
    graph = both_ways if undirected else routes
    link = {'from': 'a', 'to': 'b', 'type': 'route', 'undirected': undirected}
    lengths = dict(nx.single_target_shortest_path_length(graph, b))
    near = [[port] for port in sorted(lengths) if lengths[port] <= hops and ports[port]['country:string'] == country]
    add(near, [{**link, 'hops': [0, hops]}], [is_b, ['a.country', '=', country]], ['a'])
    add([[lengths[a]]] if a in lengths else [], [{**link, 'shortest': 'p'}], [is_a, is_b], ['p.length'])
    add(sorted(collections.Counter(lengths.values()).items()), [{**link, 'shortest': 'p'}], [is_b], ['p.length', 'count(*)'])
    paths = list(nx.all_shortest_paths(graph, a, b)) if a in lengths else []
    if len(paths) == 1:
        add([paths], [{**link, 'shortest': 'p'}], [is_a, is_b], ['p'], order=[])
    third = {z for x in graph[a] for y in graph[x] for z in graph[y] if ports[z]['country:string'] == 'US'}
    chain = [{**link, 'from': start, 'to': end} for start, end in random.sample(['ax', 'xy', 'yb'], 3)]
    if graph.degree(a) < 10:
        add([[len(third)]], chain, [is_a, ['b.country', '=', 'US']], ['count(distinct b)'])
    local = [port for port in sorted(ports) if ports[port]['country:string'] == country and routes.out_degree(port)]
    totals = [[port, routes.out_degree(port), routes.out_degree(port, 'weight')] for port in local]
    add(totals, [{**link, 'undirected': False, 'as': 'e'}], [['a.country', '=', country]], ['a', 'count(e)', 'sum(e.dist)'])
latitudes = sorted(([float(row['lat:double'])] for row in ports.values()), reverse=True)
for limit in [10, len(ports)]:
    add(latitudes[:limit], [{'node': 'a', 'type': 'airport'}], [], ['a.lat'], order=['-a.lat'], limit=limit)
print(json.dumps(cases))
