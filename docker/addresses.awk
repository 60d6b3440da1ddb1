# Gives the processes of a cluster.toml of `homeport init --wan`, all on 127.0.0.1, the addresses of compose.daemons.yaml:
# net.<region><zone>.<who>. Two passes over the same file: awk -v net=10.77 -f addresses.awk cluster.toml cluster.toml

function host(region, zone, who) { return net "." region zone "." who }
function port(line) { match(line, /:[0-9]+"/); return substr(line, RSTART + 1, RLENGTH - 2) }

FNR == 1 { pass++; region = 0; at = "" }
/^\[\[region\]\]/ { region++; zone = 0; at = host(region, 1, 10) }
/^\[\[region\.replica\]\]/ { zone++; at = host(region, zone, 11) }
/^\[\[path\]\]/ { at = "" }
/^name = / { number[$3] = region }
pass == 1 {
  if (at != "" && /127\.0\.0\.1:/) of_port[port($0)] = at
  next
}
# The store that all three regions share is the etcd of compose.daemons.yaml.
/^\[/ { store = $0 == "[coordination]" }
store && /^kind = / { print "kind = \"etcd\""; next }
store && /^endpoints = / {
  printf "endpoints = [\"http://%s.40.11:2379\", \"http://%s.40.12:2379\", \"http://%s.40.13:2379\"]\n", net, net, net
  next
}
store && /^http = / { next }
/^data = / { print "data = \"/data\""; next }
/^from = / { from = number[$3] }
/^to = / { sub(/127\.0\.0\.1/, of_port[port($0)]) }
/^via = / { sub(/127\.0\.0\.1/, host(from, 1, 2)) }
{ if (at != "") sub(/127\.0\.0\.1/, at); print }
