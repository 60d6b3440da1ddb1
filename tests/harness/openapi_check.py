"""Holds answers of a gateway against docs/openapi.yaml. Reads a JSON list of [method, path, status, answer]; says what differs.

Stricter than OpenAPI: a field that the file does not name is a difference."""

import json
import os
import re
import sys

try:
    import jsonschema
    import yaml
except ImportError as missing:
    import checks
    checks.fail_in_ci(missing)
    print(f"skipped: answers are not held against the OpenAPI file: {missing}")
    sys.exit(0)


def as_json_schema(node):
    """OpenAPI 3.0 says `nullable` beside a type; anywhere else it means nothing."""
    if isinstance(node, list):
        return [as_json_schema(one) for one in node]
    if not isinstance(node, dict):
        return node
    schema = {key: as_json_schema(value) for key, value in node.items()}
    if node.get("type") == "object" and "properties" in node:
        schema.setdefault("additionalProperties", False)
    if node.get("nullable") and "type" in node:
        schema["type"] = [node["type"], "null"]
    return schema


def schema_of(file, method, path, status):
    if status != 200:
        return {"$ref": "#/components/schemas/Problem"}
    for pattern, routes in file["paths"].items():
        if method.lower() in routes and re.fullmatch(re.sub("{[^}]+}", "[^/]+", pattern), path.split("?")[0]):
            return routes[method.lower()]["responses"]["200"]["content"]["application/json"]["schema"]
    raise AssertionError(f"{method} {path} is not in the file")


def main():
    with open(os.path.join(os.path.dirname(__file__), "../../docs/openapi.yaml")) as page:
        file = as_json_schema(yaml.safe_load(page))
    answers = json.load(sys.stdin)
    differences = set()
    for method, path, status, answer in answers:
        schema = {"allOf": [schema_of(file, method, path, status)], "components": file["components"]}
        for error in jsonschema.Draft4Validator(schema).iter_errors(answer):
            differences.add(f"{method} {path[:80]} {status}: {error.json_path}: {error.message[:200]}")
    print(*sorted(differences), f"{len(answers)} answers, {len(differences)} differences", sep="\n")
    sys.exit(1 if differences or not answers else 0)


main()
