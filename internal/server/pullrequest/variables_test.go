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
	"github.com/assize-iac/assize/internal/problem"
)

// assize runs a command line, whose standard input follows " < ". It must print every wanted
// text, and fail if the first is "error". Runs of blanks in its output count as one.
func (w *world) assize(line string, want ...string) string {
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
	project := ask[v1.Page[v1.Repository]](w, v1.ListRepositories{Organisation: "default"}).Items[0].Project
	const repository = "variable set --repository acme/infra "
	w.assize("variable set --project "+project+" a=project b=project c=project d=project e=project", "Set a, b, c, d, e on project")
	w.assize(repository+"--file - < b=repository\nc=repository\nd=repository\ne=repository", "Set b, c, d, e on acme/infra.")
	w.assize(repository+"--stacks prod/** c=wide d=wide e=wide", "matches 0 of 3 stacks")
	w.assize(repository + "--stacks prod/eu/* d=narrow e=narrow")
	w.assize(repository + "--stacks prod/eu/db e exact")
	w.assize(repository+"--apply-only --sensitive b=canary c=canary", "Plans keep their own values of b, c.")

	w.open("new", files{"prod/eu/db/main.tf": stackFile("b1", "")}).shows("Ready")
	effective := "NAME CATEGORY FROM FOR VALUE a terraform project all project %s c terraform stacks prod/** all wide d terraform stacks prod/eu/* all narrow e terraform %s"
	b := "b terraform repository all repository b terraform repository applies (sensitive)"
	w.assize("variable list prod/eu/db", fmt.Sprintf(effective, b, "stacks prod/eu/db all exact"))
	w.assize("variable set prod/eu/db e own")
	w.assize("variable delete --repository acme/infra b")
	w.assize("variable delete --repository acme/infra --apply-only b c")
	w.assize("variable list prod/eu/db", fmt.Sprintf(effective, "b terraform project all project", "stack all own"))
	w.assize("variable list dns", "c terraform repository all repository")

	w.assize("variable delete --repository acme/infra c typo", "error", `no terraform variable "typo"`)
	w.assize(repository+"new=1 new=2", "error", "named twice")
	w.assize(repository+"new=1 bad\a=2", "error", "invalid variable key")
	w.assize(repository+"--stacks prod/[ new=1", "error", "invalid stack pattern")
	w.assize(repository+"--stacks prod/ new=1", "error", "final slash")
	w.assize(repository+"--stacks= new=1", "error", "needs a pattern")
	w.assize(repository+"--env --apply-only TFC_AWS_PROVIDER_AUTH=true", "error", "the plan needs it")
	if got := w.assize("variable list --repository acme/infra", "c terraform repository"); strings.Contains(got, "new") {
		t.Errorf("a refused command set a variable: %s", got)
	}
}

func TestStacksByKey(t *testing.T) {
	w := newWorld(t, files{"prod/db/main.tf": stackFile("b1", "")})
	w.connect("acme/other", files{"dns/main.tf": stackFile("d1", ""), "main.tf": stackFile("r1", "")})
	w.assize("stack show net", "infra-net-")
	w.assize("stack show prod/db", "infra-prod-db-")
	w.assize("stack show .", "other-")
	w.assize("stack show dns", "error", "acme/infra//dns (infra-dns-", "acme/other//dns (other-dns-")
	w.assize("stack show ACME/other//dns", "other-dns-")
	w.assize("stack show prod/typo", "error", "stack prod/typo not found")

	state := t.TempDir() + "/state.json"
	w.ok(os.WriteFile(state, []byte(`{"version":4,"terraform_version":"1.5.0","serial":7,"lineage":"x","outputs":{},"resources":[]}`), 0o600))
	w.assize("state import prod/db "+state, "infra-prod-db-")
	w.assize("state import dns "+state, "error", "2 stacks have the key")
	w.assize("stack show prod/db", "serial 7")

	named := ask[v1.Stack](w, v1.CreateStack{Organisation: "default", Name: "net"})
	w.assize("stack show net", named.ID)
	w.assize("stack show ./net", "infra-net-")

	// A user who sees one of two stacks learns nothing of the other.
	visible := ask[v1.Stack](w, v1.FindStack{Organisation: "default", Name: "acme/other//dns"})
	w.assize("team create readers")
	w.assize("grant give reader readers --stack acme/other//dns")
	team := ask[v1.Page[v1.Team]](w, v1.ListTeams{Organisation: "default"}).Items
	readers := team[slices.IndexFunc(team, func(t v1.Team) bool { return t.Name == "readers" })]
	token := ask[v1.Token](w, v1.CreateToken{Owner: readers.ID, Description: "test"})
	reader, err := client.New(client.Server{URL: w.server.URL, Token: token.Token, CA: w.server.CA})
	w.ok(err)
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
	w.assize("variable set --repository acme/infra --stacks dns --stacks net x=1", "error", "one pattern")
	w.assize("variable set --repository acme/infra --stacks dns --sensitive pw=canary_value")
	p := w.open("change", setDNS("canary_value"))
	p.shows("Ready")
	p.say("ann", "assize apply")
	p.shows("Applied")
	w.assize("variable delete --repository acme/infra --stacks dns pw")
	p.push(setDNS("plain"))
	if body := p.shows("Ready"); strings.Contains(body, "canary_value") {
		t.Errorf("the comment has the secret:\n%s", body)
	}
}

func TestSecretOfADependencyStaysMasked(t *testing.T) {
	w := newWorld(t, nil)
	w.assize("variable set --repository acme/infra --stacks net --sensitive pw=canary_value")
	if body := w.open("change", setNet("canary_value")).shows("Ready to apply 2"); strings.Contains(body, "canary_value") {
		t.Errorf("the comment has the secret:\n%s", body)
	}
}

func TestSecretsWaitForApproval(t *testing.T) {
	w := newWorld(t, nil)
	w.assize("repo connect acme/infra --secrets never", "error", "always or after-approval")
	w.assize("repo connect acme/infra", "before any review", "--secrets after-approval")
	w.assize("repo connect acme/infra --secrets after-approval")
	w.assize("repo connect acme/infra", "once the pull request is approved")
	w.assize("variable set --repository acme/infra --stacks net --env --sensitive KEY=canary")
	w.assize("variable set --repository acme/infra --env --sensitive --apply-only WRITE=canary")

	p := w.open("change", files{"net/main.tf": stackFile("n2", ""), "dns/main.tf": stackFile("d2", "")})
	waits := func() {
		t.Helper()
		p.shows("Waiting to plan 1 stack", "approve this commit", "sensitive variables")
		for _, s := range p.rollout().Stacks {
			if planned := s.Run != ""; planned != (s.Key == "dns") {
				t.Fatalf("before the approval, %s has the run %q", s.Key, s.Run)
			}
		}
	}
	waits()
	p.Review(p.number, "stranger", "APPROVED")
	p.say("ann", "assize apply dns", "Apply refused", "withholds secrets")
	waits()
	p.Review(p.number, "bob", "APPROVED")
	p.shows("Ready to apply 3 stacks")

	p.push(setNet("n3"))
	waits()
	w.assize("repo connect acme/infra --secrets always")
	p.say("ann", "assize apply dns")
	p.shows("Ready to apply 2 stacks")
	w.applied("dns=d2")
}
