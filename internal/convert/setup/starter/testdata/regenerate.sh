#!/usr/bin/env bash
# Regenerates ../rules_test/*.json from config/, with the real AWS provider and moto on loopback.
# Needs curl, python3 and the end-to-end test programs in .bin (see TESTING.md).
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
bin=$here/../../../../../.bin
work=$(mktemp -d)
port=$(python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])')
unset "${!AWS_@}"
export AWS_ACCESS_KEY_ID=dummy AWS_SECRET_ACCESS_KEY=dummy AWS_REGION=us-east-1 AWS_EC2_METADATA_DISABLED=true \
	AWS_ENDPOINT_URL=http://127.0.0.1:$port AWS_ENDPOINT_URL_STS=http://127.0.0.1:$port \
	AWS_CONFIG_FILE=/dev/null AWS_SHARED_CREDENTIALS_FILE=/dev/null \
	TF_CLI_CONFIG_FILE=$bin/e2e/providers/tofurc TF_INPUT=0 CHECKPOINT_DISABLE=1

"$bin/e2e/moto" -H 127.0.0.1 -p "$port" >"$work/moto.log" 2>&1 &
moto=$!
trap 'kill $moto; rm -rf "$work"' EXIT
curl -fs --retry 60 --retry-delay 1 --retry-connrefused "$AWS_ENDPOINT_URL" >/dev/null

# plan NAME keeps the resource changes, unedited and one per line. The rules read nothing else.
plan() {
	"$bin/tofu" plan -var "scenario=$1" -out plan >/dev/null
	"$bin/tofu" show -json plan | python3 -c '
import json, sys
plan = json.load(sys.stdin)
head = json.dumps({key: plan[key] for key in ("format_version", "terraform_version", "errored")})
changes = ",\n".join(json.dumps(c, separators=(",", ":")) for c in plan["resource_changes"])
print(head[:-1] + ", \"planned_values\": {}, \"resource_changes\": [\n" + changes + "\n]}")' >plan.json
	mv plan.json "$here/../rules_test/$1.json"
}

cp -R "$here/config/." "$work"
cd "$work"
"$bin/tofu" init >/dev/null
"$bin/tofu" apply -auto-approve -var scenario=existing >/dev/null
plan passing
printf 'removed {\n  from = aws_cloudwatch_log_group.forgotten\n  lifecycle {\n    destroy = false\n  }\n}\n' >forgotten.tf
plan failing
