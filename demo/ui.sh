#!/usr/bin/env bash
# demo/ui.sh [COMMAND...]: starts a server, populates it with real runs and prints a sign-in link.
# With a command, it runs that against the server instead of waiting for Ctrl-C.
set -euo pipefail
source "$(dirname "$0")/stage.sh"

say "Starting a server and running a few stacks."
chmod 711 "$work" # under root, Postgres runs as another user
# Runs use the tofu in PATH; the tool mirror's port 0 rules out downloads.
assize server --data "$work/server" --listen localhost:0 --organisation acme --default-execution-mode remote \
	--provider-mirror "$root/.bin/mirror" --tool-mirror http://localhost:0 >"$work/out" 2>"$work/log" &
server=$!
trap 'kill $server 2>/dev/null || true; wait; cd / && rm -rf "$work"' EXIT
until SIGN_IN_LINK=$(grep -som1 'https://.*/login/link/.*' "$work/out"); do
	kill -0 $server 2>/dev/null || { cat "$work/log" >&2 && exit 1; }
	sleep 0.2
done
ASSIZE_API_KEY=$(cat "$work/server/admin-token")
export SIGN_IN_LINK ASSIZE_API_KEY ASSIZE_SERVER_URL=${SIGN_IN_LINK%/login/*} ASSIZE_CA=$work/server/ca.pem
cp -R "$root"/demo/ui/* .

# start CODE STACK DIR MESSAGE runs the configuration in DIR and checks the exit code.
start() {
	local code=0
	tar czf "$2.tar.gz" -C "$3" .
	assize run start "$2" --archive "$2.tar.gz" --auto-apply -m "$4" >"$2.log" 2>&1 || code=$?
	[ $code = "$1" ] || { cat "$2.log" >&2 && echo "demo: expected exit code $1, got $code" >&2 && exit 1; }
}

{
	for stack in payments-prod network-prod network-staging; do assize stack create $stack; done
	developer=$(assize member create developer 2>/dev/null)
	assize grant give applier developer --everywhere
	assize team create platform
	assize team add platform admin
	assize policy publish guardrails guardrails
	assize policy attach guardrails --stack payments-prod --enforcement soft_mandatory
	assize policy publish baseline "$root/demo/policy/rules.json"
	assize policy attach baseline --stack network-staging
	assize project create sandbox # has no runs, which an unverified profile would fail
	assize credential add sandbox-aws --cloud aws --project sandbox --plan arn:aws:iam::123456789012:role/plan --apply arn:aws:iam::123456789012:role/apply

	start 0 network-prod network "Add private subnets"
	sed 's/small/huge/' "$root/demo/ui/network/main.tf" >network/main.tf
	ASSIZE_API_KEY=$developer start 5 network-staging network "Enlarge the subnets"
	start 0 payments-prod payments "Create the payments service"
	assize stack set payments-prod --approvals 1 --approver-teams platform
	echo 'next = true' >payments/terraform.tfvars
	ASSIZE_API_KEY=$developer start 0 payments-prod payments "Add refunds and upgrade the database"
} >/dev/null

if [ $# -gt 0 ]; then
	cd "$root"
	"$@"
else
	say "A run is waiting for your review. Open this link and accept the demo's own certificate:"
	printf '\n  %s\n\nThe link works once; afterwards paste the token in %s. Stop with Ctrl-C.\n' "$SIGN_IN_LINK" "$work/server/admin-token"
	wait $server
fi
