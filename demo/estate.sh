#!/usr/bin/env bash
# Demonstrates rollouts, drift detection and destroy on a copy of examples/estate with OpenTofu. Checks
# every exit code, so it also serves as a test.
set -euo pipefail
source "$(dirname "$0")/stage.sh"
cp -R "$root"/examples/estate/. .
export GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_NOSYSTEM=1 GIT_PAGER=cat
git init -q -b main
git add -A
git -c user.name=demo -c user.email=demo@example.com commit -q -m "Add stacks"
git clean -qfdX # ignored files copied from examples/estate

say "This repository has twelve stacks across three environments. Assize finds their dependencies in the
# Terraform code."
run 0 "assize graph"

say "Plan every stack from scratch. A stack that reads remote state is planned against the planned outputs of
# its dependencies. These plans are previews and are never applied directly."
run 0 "export TF_CLI_ARGS_plan=-concise"
run 0 "assize plan --all"

say "Apply in waves. Each previewed stack is replanned, checked against the policies again, and applied
# only if its changes match the preview. A post-apply hook logs each apply."
run 0 "assize apply"
run 0 "cat .cloud/log .cloud/teahouse.example.zone"

say "A pull request adds a third zone to the networks by changing one line."
run 0 "git switch -q -c third-zone"
run 0 "sed -i 's/\"a\", \"b\"/\"a\", \"b\", \"c\"/' stacks/network/main.tf"
run 0 "git diff --unified=0"
run 0 "assize affected --base main"

say "The plan shows the downstream replicas, tasks and DNS records before anything is applied. The budget
# policy denies the change in dev."
run 5 "assize plan --base main"

say "Keep dev at two zones. Its stacks now have no changes, and the other plans stay the same."
run 0 "echo 'zones = [\"a\", \"b\"]' >>stacks/network/env/dev.tfvars"
run 0 "assize plan --base main"

say "The shop's image version changes between plan and apply. The services no longer match their reviewed plans,
# so the rollout is refused before it changes anything."
run 0 "sed -i 's/shop:1.4.0/shop:1.5.0/' stacks/service/main.tf"
run 3 "assize apply"

say "Revert that edit, then plan and apply again."
run 0 "git checkout -q stacks/service/main.tf"
run 0 "assize plan --base main"
run 0 "assize apply"
run 0 "cat .cloud/teahouse.example.zone"

say "The DNS zone is edited by hand. Drift detection reports it with exit code 2."
run 0 "echo 'www A 192.0.2.1' >>.cloud/teahouse.example.zone"
run 2 "assize drift"

say "Plan and apply that stack to correct the drift."
run 0 "assize plan stacks/dns"
run 0 "assize apply stacks/dns"
run 0 "assize drift stacks/dns"

say "Destroy the dev environment in reverse dependency order."
run 0 "assize destroy 'stacks/*:dev' --yes"
run 0 "ls .cloud"

say "Try next, in a copy of examples/estate (see its README.md):
#   assize graph --format html         draw the dependency graph
#   assize config stacks/service:prod  show a stack's effective settings and their sources
#   assize plan --help                 see how to select stacks
# See docs/guides/rollouts.md for multi-stack commands and docs/guides/ci.md for pipelines."
