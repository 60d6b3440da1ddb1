"""The next life of a region that was taken over, in cluster.toml: what an operator of several machines writes there by hand (docs/operate/operations.md)."""

import re
import tomllib


def begin(text, region, elsewhere):
    """`text` with `region` as a new incarnation at its old doors, with replicas of its own; the life before has a name of its own and its old replicas.
    `elsewhere(text)` gives every address in a text another one. Returns that and the former life's name."""
    table = re.search(rf'(?ms)^\[\[region\]\]\nname = "{region}"\n.*?(?=^\[\[region\]\]|^\[\[path\]\]|^\[\w|\Z)', text)[0]
    regions = {one["name"]: one for one in tomllib.loads(text)["region"]}
    old = regions[region]["incarnation"]
    number = max(one["incarnation"] for one in regions.values()) + 2
    former = f"{region}-{old}"
    doors, replicas = table.split("[[region.replica]]", 1)
    before = elsewhere(doors).replace(f'name = "{region}"', f'name = "{former}"\ndirectory = "{region}"') + "[[region.replica]]" + replicas
    following = doors.replace(f"incarnation = {old}\n", f'incarnation = {number}\ndirectory = "{region}-{number}"\n')
    return text.replace(table, following + "[[region.replica]]" + elsewhere(replicas)) + "\n" + before, former


def add_paths(text, region, former, elsewhere):
    """`text` with a [[path]] more for each that `region` had before: one is for its new life, one for the former."""
    config = tomllib.loads(text)
    lives = {one["name"]: one for one in config["region"] if one["name"] in (region, former)}
    replicas = [replica["endpoint"] for replica in lives[former]["replica"]]
    port = max(int(path["via"].rsplit(":", 1)[1]) for path in config["path"])
    for path in config["path"]:
        if path["from"] == region:
            source, to = former, path["to"]
        elif path["to"] in replicas or path["to"] == lives[region]["gateway"]:
            source, to = path["from"], elsewhere(path["to"])
        else:
            continue
        port += 1
        text += f'\n[[path]]\nfrom = "{source}"\nto = "{to}"\nvia = "{path["via"].rsplit(":", 1)[0]}:{port}"\n'
    return text
