"""Writes a random graph as one table for each label and relation. Prints queries with absent and optional edges, and Kùzu's rows."""
import json
import random
import sys

import kuzu

random.seed(1)
folder = sys.argv[1]
run = kuzu.Connection(kuzu.Database(":memory:", buffer_pool_size=2**27, max_num_threads=1, max_db_size=2**30)).execute


def load(name, header, rows):
    with open(f"{folder}/{name}.csv", "w") as file:
        file.write("\n".join([header, *rows, ""]))
    run(f"COPY {name} FROM '{folder}/{name}.csv' (header=true)")


run("CREATE NODE TABLE Person(id STRING PRIMARY KEY, age INT64)")
load("Person", ":ID,age:int", [f"p{n},{random.randrange(10)}" for n in range(25)])
pairs = [(a, b) for a in range(25) for b in range(25) if a != b]
for relation in ["knows", "likes"]:
    run(f"CREATE REL TABLE {relation}(FROM Person TO Person, since INT64)")
    load(relation, ":START_ID,:END_ID,since:int", [f"p{a},p{b},{random.randrange(10)}" for a, b in random.sample(pairs, 35)])


def edge(ends, name):
    start, end = random.sample(ends, 2)
    relation, undirected = random.choice(["knows", "likes"]), random.random() < 0.4
    pattern = {"from": start, "to": end, "type": relation, "as": name, "undirected": undirected}
    return pattern, f"({start}:Person)-[{name}:{relation}]-{'' if undirected else '>'}({end}:Person)"


def case():
    (first, one), (second, two) = edge(["a", "b"], "r"), edge(["b", "c"], "s")
    match, cypher, select = [first, second], f"MATCH {one}, {two}", ["a.id", "c.id"]
    for number in range(random.randint(1, 2)):
        name, far = f"e{number}", random.choice(["c", f"x{number}"])
        pattern, text = edge([random.choice("ab"), far], name)
        if random.random() < 0.5:
            field, bound = random.choice([f"{name}.since", f"{far}.age"]), random.randrange(8)
            pattern["where"], text = [[field, ">", bound]], f"{text} WHERE {field} > {bound}"
        if random.random() < 0.5:
            pattern["absent"], cypher = True, f"{cypher} WITH * WHERE NOT EXISTS {{ MATCH {text} }}"
        else:
            pattern["optional"], cypher = True, f"{cypher} OPTIONAL MATCH {text}"
            select.append(random.choice([f"{name}.since", f"count({name}.since)", f"{far}.age"]))
        match.append(pattern)
    select = list(dict.fromkeys(select))
    return [{"match": match, "select": select, "limit": 10000}, run(f"{cypher} RETURN {', '.join(select)}").get_all()]


print(json.dumps([case() for _ in range(200)]))
