//go:build unix

package commits

import (
	"slices"
	"testing"

	"github.com/assize-iac/assize/internal/rollout/hosted"
)

const environmentsScript = `
stack() { mkdir -p "$1"; printf 'terraform {\n  backend "local" {}\n}\n' >"$1/main.tf"; }
save() { git add -A; git -c user.name=a -c user.email=a@example.test commit -qm change; git rev-parse HEAD; }
list() {
  echo "environments:
  - {name: dev, stacks: [$1], apply: {require_all_checks: true}}
  - {name: prod, stacks: [$2], apply: {require_approvals: 2}}" >assize.yaml
}
git init -q -b main base; cd base
stack dev/app; stack prod/app; stack prod/db
list dev prod
save
git worktree add -q --detach ../head; cd ../head
`

// Only dev requires all checks, and only prod requires approvals.
func TestStackThatChangesItsEnvironmentMeetsBothRequirements(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name, change, key string

		environment string
		approvals   int
		allChecks   bool
	}{
		{name: "it stays in dev", key: "dev/app", environment: "dev", allChecks: true},
		{name: "it stays in prod", key: "prod/db", environment: "prod", approvals: 2},
		{name: "its own file leaves prod", key: "prod/db", change: "echo 'environment: dev' >prod/db/.assize.yaml",
			environment: "prod", approvals: 2, allChecks: true},
		{name: "its own file enters prod", key: "dev/app", change: "echo 'environment: prod' >dev/app/.assize.yaml",
			environment: "dev", approvals: 2, allChecks: true},
		{name: "the list takes it out of prod", key: "prod/db", change: "list 'dev, prod/db' prod/app",
			environment: "prod", approvals: 2, allChecks: true},
		{name: "its directory leaves prod", key: "dev/db", change: "git mv prod/db dev/db",
			environment: "dev", approvals: 2, allChecks: true},
		{name: "a new folder joins prod", key: "eu/app", change: "stack eu/app; list dev 'prod, eu'", environment: "prod", approvals: 2},
		{name: "a new stack in prod's folder claims dev", key: "prod/web", change: "stack prod/web; echo 'environment: dev' >prod/web/.assize.yaml",
			environment: "prod", approvals: 2, allChecks: true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			found := scanScript(t, environmentsScript+tc.change+"\necho 'locals {}' >"+tc.key+"/more.tf", nil)
			i := slices.IndexFunc(found.Members, func(m *hosted.Member) bool { return m.Key == tc.key })
			if found.Error != nil || i < 0 {
				t.Fatalf("got %q and the error %v", describeMembers(found), found.Error)
			}
			m := found.Members[i]
			if m.Environment != tc.environment || m.Requires.Approvals != tc.approvals || m.Requires.AllChecks != tc.allChecks {
				t.Errorf("got the environment %s, which requires %+v", m.Environment, m.Requires)
			}
		})
	}
}
