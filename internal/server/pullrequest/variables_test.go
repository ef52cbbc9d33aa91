//go:build integration

package pullrequest_test

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/support/problem"
)

// runAssize runs a command line, whose standard input follows " < ". It must print every wanted
// text, and fail if the first is "error". Runs of blanks in its output count as one.
func (w *world) runAssize(line string, want ...string) string {
	w.t.Helper()
	args, input, _ := strings.Cut(line, " < ")
	cmd := exec.Command(os.Args[0], strings.Fields(args)...)
	cmd.Env = []string{"ASSIZE_SERVER_URL=" + w.server.URL, "ASSIZE_API_KEY=" + w.server.Token, "ASSIZE_CA=" + w.server.CA}
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	text := strings.Join(strings.Fields(string(out)), " ")
	if !containsAll(text, want) || (err != nil) != (len(want) > 0 && want[0] == "error") {
		w.t.Errorf("%s: %v, want %q:\n%s", args, err, want, out)
	}
	return text
}

func TestVariablePrecedence(t *testing.T) {
	w := newWorld(t, nil)
	project := mustCall[v1.Page[v1.Repository]](w, v1.ListRepositories{Organisation: "default"}).Items[0].Project
	const repository = "variable set --repository acme/infra "
	w.runAssize("variable set --project "+project+" a=project b=project c=project d=project e=project", "Set a, b, c, d, e on project")
	w.runAssize(repository+"--file - < b=repository\nc=repository\nd=repository\ne=repository", "Set b, c, d, e on acme/infra.")
	w.runAssize(repository+"--stacks prod/** c=wide d=wide e=wide", "matches 0 of 3 stacks")
	w.runAssize(repository + "--stacks prod/eu/* d=narrow e=narrow")
	w.runAssize(repository + "--stacks prod/eu/db e exact")
	w.runAssize(repository+"--apply-only --sensitive b=canary c=canary", "Plans keep their own values of b, c.")

	w.openPull("new", files{"prod/eu/db/main.tf": stackFile("b1", "")}).awaitComment("Ready")
	effective := "NAME CATEGORY FROM FOR VALUE a terraform project all project %s c terraform stacks prod/** all wide d terraform stacks prod/eu/* all narrow e terraform %s"
	b := "b terraform repository all repository b terraform repository applies (sensitive)"
	w.runAssize("variable list prod/eu/db", fmt.Sprintf(effective, b, "stacks prod/eu/db all exact"))
	w.runAssize("variable set prod/eu/db e own")
	w.runAssize("variable delete --repository acme/infra b")
	w.runAssize("variable delete --repository acme/infra --apply-only b c")
	w.runAssize("variable list prod/eu/db", fmt.Sprintf(effective, "b terraform project all project", "stack all own"))
	w.runAssize("variable list dns", "c terraform repository all repository")

	w.runAssize("variable delete --repository acme/infra c typo", "error", `no terraform variable "typo"`)
	w.runAssize(repository+"new=1 new=2", "error", "named twice")
	w.runAssize(repository+"new=1 bad\a=2", "error", "invalid variable key")
	w.runAssize(repository+"--stacks prod/[ new=1", "error", "invalid stack pattern")
	w.runAssize(repository+"--stacks prod/ new=1", "error", "final slash")
	w.runAssize(repository+"--stacks= new=1", "error", "needs a pattern")
	w.runAssize(repository+"--env --apply-only TFC_AWS_PROVIDER_AUTH=true", "error", "the plan needs it")
	if got := w.runAssize("variable list --repository acme/infra", "c terraform repository"); strings.Contains(got, "new") {
		t.Errorf("a refused command set a variable: %s", got)
	}
}

func TestStacksByKey(t *testing.T) {
	w := newWorld(t, files{"prod/db/main.tf": stackFile("b1", "")})
	w.connectRepository("acme/other", files{"dns/main.tf": stackFile("d1", ""), "main.tf": stackFile("r1", "")})
	w.runAssize("stack show net", "infra-net-")
	w.runAssize("stack show prod/db", "infra-prod-db-")
	w.runAssize("stack show .", "other-")
	w.runAssize("stack show dns", "error", "acme/infra//dns (infra-dns-", "acme/other//dns (other-dns-")
	w.runAssize("stack show ACME/other//dns", "other-dns-")
	w.runAssize("stack show prod/typo", "error", "stack prod/typo not found")

	state := t.TempDir() + "/state.json"
	w.must(os.WriteFile(state, []byte(`{"version":4,"terraform_version":"1.5.0","serial":7,"lineage":"x","outputs":{},"resources":[]}`), 0o600))
	w.runAssize("state import prod/db "+state, "infra-prod-db-")
	w.runAssize("state import dns "+state, "error", "2 stacks have the key")
	w.runAssize("stack show prod/db", "serial 7")

	named := mustCall[v1.Stack](w, v1.CreateStack{Organisation: "default", Name: "net"})
	w.runAssize("stack show net", named.ID)
	w.runAssize("stack show ./net", "infra-net-")

	// A user who sees one of two stacks learns nothing of the other.
	visible := mustCall[v1.Stack](w, v1.FindStack{Organisation: "default", Name: "acme/other//dns"})
	w.runAssize("team create readers")
	w.runAssize("grant give reader readers --stack acme/other//dns")
	team := mustCall[v1.Page[v1.Team]](w, v1.ListTeams{Organisation: "default"}).Items
	readers := team[slices.IndexFunc(team, func(t v1.Team) bool { return t.Name == "readers" })]
	token := mustCall[v1.Token](w, v1.CreateToken{Owner: readers.ID, Description: "test"})
	reader, err := client.New(client.Server{URL: w.server.URL, Token: token.Token, CA: w.server.CA})
	w.must(err)
	var found v1.Stack
	if err := reader.Ask(t.Context(), v1.FindStack{Organisation: "default", Name: "dns"}, &found); err != nil || found.ID != visible.ID {
		t.Errorf("got %+v, %v; want %s", found, err, visible.Name)
	}
	if err := reader.Ask(t.Context(), v1.FindStack{Organisation: "default", Name: "prod/db"}, &found); problem.Code(err) != api.NotFound {
		t.Errorf("a hidden stack: got %v, want not found", err)
	}
}

func TestFormerSecretStaysMasked(t *testing.T) {
	w := newWorld(t, nil)
	w.runAssize("variable set --repository acme/infra --stacks dns --stacks net x=1", "error", "one pattern")
	w.runAssize("variable set --repository acme/infra --stacks dns --sensitive --pull-requests pw=canary_value")
	p := w.openPull("change", setDNS("canary_value"))
	p.awaitComment("Ready")
	p.postComment("ann", "assize apply")
	p.awaitComment("Applied")
	w.runAssize("variable delete --repository acme/infra --stacks dns pw")
	w.awaitIndex()
	p.pushChanges(setDNS("plain"))
	if body := p.awaitComment("Ready"); strings.Contains(body, "canary_value") {
		t.Errorf("the comment has the secret:\n%s", body)
	}
}

func TestSecretOfADependencyStaysMasked(t *testing.T) {
	w := newWorld(t, nil)
	w.runAssize("variable set --repository acme/infra --stacks net --sensitive --pull-requests pw=canary_value")
	if body := w.openPull("change", setNet("canary_value")).awaitComment("Ready to apply 2"); strings.Contains(body, "canary_value") {
		t.Errorf("the comment has the secret:\n%s", body)
	}
}

func TestSecretsWaitForApproval(t *testing.T) {
	w := newWorld(t, nil)
	w.runAssize("repo connect acme/infra --secrets never", "error", "always or after-approval")
	w.runAssize("repo connect acme/infra", "only the secrets that you store with --pull-requests")
	w.runAssize("repo connect acme/infra --secrets after-approval")
	w.runAssize("repo connect acme/infra", "once the pull request is approved")
	w.runAssize("variable set --repository acme/infra --stacks net --env --sensitive KEY=canary")
	w.runAssize("variable set --repository acme/infra --env --sensitive --apply-only WRITE=canary")

	p := w.openPull("change", files{"net/main.tf": stackFile("n2", ""), "dns/main.tf": stackFile("d2", "")})
	waits := func() {
		t.Helper()
		p.awaitComment("Waiting to plan 1 stack", "approve this commit", "sensitive variables")
		for _, s := range p.latestRollout().Stacks {
			if planned := s.Run != ""; planned != (s.Key == "dns") {
				t.Fatalf("before the approval, %s has the run %q", s.Key, s.Run)
			}
		}
	}
	waits()
	p.Review(p.number, "stranger", "APPROVED")
	p.postComment("ann", "assize apply dns", "Apply refused", "withholds secrets")
	waits()
	p.Review(p.number, "bob", "APPROVED")
	p.awaitComment("Ready to apply 3 stacks")

	p.pushChanges(setNet("n3"))
	waits()
	w.runAssize("repo connect acme/infra --secrets always")
	p.postComment("ann", "assize apply dns")
	p.awaitComment("Ready to apply 2 stacks")
	w.expectApplied("dns=d2")
}
