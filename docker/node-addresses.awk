# Gives a cluster.toml of `homeport init --wan --nodes 3` the addresses of compose.yaml, and
# replaces its embedded stores with etcd. Every process has its own host, so all nodes use the same
# ports, and so do all replicas. The first pass over the file learns the new addresses:
#
#   awk -v net=10.77 -f node-addresses.awk cluster.toml cluster.toml

BEGIN {
  port["node", "gateway"] = 7100
  port["node", "http"] = 7101
  port["node", "api"] = 7102
  port["replica", "endpoint"] = 7103
  port["replica", "http"] = 7104
  loopback = "127\\.0\\.0\\.1:[0-9]+"
}

FNR == 1 { pass++; region = 0 }
/^\[/ { table = $0; role = "" }
/^\[\[region\]\]/ { region++; nodes = 0; replicas = 0 }
/^\[\[region\.node\]\]/ { role = "node"; host = net "." region "." (++nodes) "1" }
/^\[\[region\.replica\]\]/ { role = "replica"; host = net "." region "." (++replicas) "2" }
/^name = / { number[$3] = region }
{ old = match($0, loopback) ? substr($0, RSTART, RLENGTH) : "" }
pass == 1 {
  if (role != "" && old != "") address[old] = host ":" port[role, $1]
  next
}

table == "[coordination]" || table == "[region.store]" {
  if ($1 == "http") next
  if ($1 == "kind") $0 = "kind = \"etcd\""
  if ($1 == "endpoints") {
    url = "\"http://" net "." (table == "[coordination]" ? 40 : region)
    $0 = "endpoints = [" url ".13:2379\", " url ".23:2379\", " url ".33:2379\"]"
  }
}
/^data = / { $0 = "data = \"/data\"" }
/^from = / { from = number[$3] }
/^via = / { sub(/127\.0\.0\.1/, net "." from ".2") }
# This also covers the region's own addresses, which are those of node 1, and the paths' targets.
old in address { sub(loopback, address[old]) }
{ print }
