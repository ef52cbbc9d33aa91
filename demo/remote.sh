#!/usr/bin/env bash
# Demonstrates a remote run that is denied, fixed, approved, applied and verified. Checks every exit code,
# so it also serves as a test.
set -euo pipefail
source "$(dirname "$0")/stage.sh"

say "Start a server. It creates its own database, certificate authority and admin token."
chmod 711 "$work" # under root, Postgres runs as another user
assize server --data "$work/server" --listen localhost:0 >"$work/out" 2>"$work/log" &
server=$!
trap 'kill $server 2>/dev/null || true; wait; cd / && rm -rf "$work"' EXIT
until ASSIZE_SERVER_URL=$(grep -som1 'https://localhost:[0-9]*' "$work/out"); do
	kill -0 $server 2>/dev/null || { cat "$work/log" >&2 && exit 1; }
	sleep 0.2
done
host=${ASSIZE_SERVER_URL#https://}
ASSIZE_API_KEY=$(cat "$work/server/admin-token")
export ASSIZE_SERVER_URL ASSIZE_API_KEY ASSIZE_CA=$work/server/ca.pem SSL_CERT_FILE=$work/server/ca.pem TF_CLI_CONFIG_FILE=$work/tofurc
printf 'credentials "%s" { token = "%s" }\n' "$host" "$ASSIZE_API_KEY" >"$TF_CLI_CONFIG_FILE"
mkdir ../baseline
cp "$root/demo/policy/rules.json" ../baseline
cat >main.tf <<EOF
terraform {
  cloud {
    hostname     = "$host"
    organization = "default"
    workspaces { name = "payments" }
  }
}

resource "terraform_data" "database" {
  input = { size = "huge", disk_gb = 100, tags = { owner = "payments" } }
}
EOF

say "Run a stack on the server, under a policy and with a second person's approval."
run 0 "assize stack create payments"
run 0 "assize stack set payments --execution-mode remote --approvals 1"
run 0 "assize policy publish baseline ../baseline"
run 0 "assize policy attach baseline --everywhere"
run 0 "assize member create reviewer >../reviewer.token"
run 0 "assize grant give applier reviewer --stack payments"
run 0 "tofu init >/dev/null"

say "An unmodified tofu uploads the configuration and streams the plan. The policy denies it."
run 1 "tofu apply -auto-approve"

say "Fix the size. The plan passes and waits for approval, which its author cannot give."
run 0 "sed -i 's/huge/large/' main.tf"
run 0 "tofu plan -out=../saved"
id=$(assize run list --status needs_approval | awk 'NR == 2 { print $1 }')
run 3 "assize run approve $id"
run 0 "ASSIZE_API_KEY=\$(cat ../reviewer.token) assize run approve $id"
run 0 "assize run logs $id --follow --phase apply"

say "Export the signed evidence and verify it offline."
run 0 "assize run evidence $id >evidence.json"
run 0 "assize run public-key >server.pub"
run 0 "assize verify evidence.json --key server.pub"

say "See docs/guides/runs.md for remote runs and docs/operations/server.md for running a server."
