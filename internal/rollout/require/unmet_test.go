package require

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/internal/forge"
)

// opsTeam puts every login but guest into the teams whose name ends in ops.
type opsTeam struct{}

func (opsTeam) CanPush(string) bool { return true }
func (opsTeam) InTeam(team, login string) bool {
	return strings.HasSuffix(team, "ops") && login != "guest"
}

func TestUnmet(t *testing.T) {
	teams := Set{Teams: []string{"dba", "ops"}}
	protected := Evidence{Status: &forge.MergeStatus{Unmet: []string{"reviews"}}}
	for _, tc := range []struct {
		name     string
		set      Set
		evidence Evidence
		want     Shortfall
	}{
		{name: "the zero set requires nothing"},
		{name: "one team is enough", set: teams, evidence: Evidence{People: opsTeam{}, Requester: "bob"}},
		{name: "the requester is in no team", set: teams, evidence: Evidence{People: opsTeam{}, Requester: "guest"}, want: Shortfall{Team: true}},
		{name: "the requester is unknown", set: teams, evidence: Evidence{People: opsTeam{}}, want: Shortfall{Team: true}},
		{name: "the requester is not on the forge", set: teams, evidence: Evidence{Requester: "bob"}, want: Shortfall{Team: true}},
		{name: "too few approvals", set: Set{Approvals: 3}, evidence: Evidence{Approvers: []string{"bob"}}, want: Shortfall{Approvals: 2}},
		{name: "a spare approval", evidence: Evidence{Approvers: []string{"bob"}}},
		{name: "owners count only if required", set: Set{Owners: [][]string{{"eve"}}, InvalidLine: "a:1"}},
		{name: "no owner is defined", set: Set{CodeOwner: true}, want: Shortfall{NoOwner: true}},
		{name: "an invalid line may define one", set: Set{CodeOwner: true, InvalidLine: "a:1"}, want: Shortfall{InvalidLine: "a:1"}},
		{name: "protection is required", set: Set{Mergeable: true}, evidence: protected, want: Shortfall{Protection: []string{"reviews"}}},
		{name: "protection counts only if required", evidence: protected},
	} {
		if diff := cmp.Diff(tc.want, tc.set.Unmet(tc.evidence)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", tc.name, diff)
		}
	}
}

func TestCodeOwnerApproval(t *testing.T) {
	for _, tc := range []struct {
		name, owners, approvers string
		quorum                  int
		met                     bool
	}{
		{name: "one owner is enough, in any case", owners: "ann Bob", approvers: "bob", met: true},
		{name: "another user", owners: "ann", approvers: "bob"},
		{name: "a member of a team", owners: "acme/ops", approvers: "bob", met: true},
		{name: "a member of a GitLab group", owners: "@ops", approvers: "bob", met: true},
		{name: "a user outside the team", owners: "acme/ops", approvers: "guest"},
		{name: "a login is no team", owners: "ops", approvers: "bob"},
		{name: "a user counts once for a quorum", owners: "@ops bob", quorum: 2, approvers: "bob"},
		{name: "a full quorum", owners: "@ops", quorum: 2, approvers: "bob eve", met: true},
	} {
		s := Set{CodeOwner: true, Owners: [][]string{forge.WithQuorum(tc.quorum, strings.Fields(tc.owners))}}
		got := s.Unmet(Evidence{People: opsTeam{}, Approvers: strings.Fields(tc.approvers)})
		if (len(got.Owners) == 0) != tc.met || got.NoOwner {
			t.Errorf("%s: got %+v", tc.name, got)
		}
	}
}

func TestUnmetChecks(t *testing.T) {
	e := Evidence{
		Status: &forge.MergeStatus{Checks: []forge.CheckResult{
			{Name: PlanCheck, State: forge.Failure, Required: true},
			{Name: ApplyCheck, State: forge.Pending, Required: true},
			{Name: StackCheckPrefix + "db", State: forge.Failure, Required: true},
			{Name: "assize/scan", State: forge.Success},
			{Name: "assize/cost: db", State: forge.Failure},
			{Name: "ci/build", State: forge.Success, Required: true},
			{Name: "ci/test", State: forge.Pending, Required: true},
			{Name: "lint", State: forge.Failure},
		}},
		Named: []forge.CheckResult{{Name: "assize/docs", State: forge.Success}, {Name: "assize/cost", State: forge.Failure}},
	}
	listing := func(patterns ...string) Set { return Set{Checks: patterns} }
	for _, tc := range []struct {
		name           string
		set            Set
		onForge, named Checks
	}{
		{name: "no check is required"},
		{name: "protection omits the gate's own checks", set: Set{Mergeable: true}, onForge: Checks{Pending: []string{"ci/test"}}},
		{name: "all checks omit Assize's", set: Set{AllChecks: true}, onForge: Checks{Failed: []string{"lint"}, Pending: []string{"ci/test"}}},
		{name: "the gate never waits for itself", set: listing(PlanCheck, ApplyCheck, StackCheckPrefix+"db")},
		{name: "passed checks", set: listing("ci/build", "assize/docs")},
		{name: "every match must pass", set: listing("ci/*"), onForge: Checks{Pending: []string{"ci/test"}}},
		{name: "Assize's checks meet no glob", set: listing("*scan"), onForge: Checks{Unreported: []string{"*scan"}}},
		{name: "a name with a space is the forge's", set: listing("assize/cost: db"), onForge: Checks{Failed: []string{"assize/cost: db"}}},
		{name: "a status is no named check", set: listing("assize/scan"), named: Checks{Unreported: []string{"assize/scan"}}},
		{name: "every named match must pass", set: listing("assize/*"), named: Checks{Failed: []string{"assize/*"}}},
	} {
		if diff := cmp.Diff(Shortfall{Checks: tc.onForge, Named: tc.named}, tc.set.Unmet(e)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", tc.name, diff)
		}
	}
}
