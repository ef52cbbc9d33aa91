package servercmd

import (
	"io"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/convert/migrate"
	"github.com/assize-iac/assize/internal/report/page"
)

func TestMigrationAdviceFitsTheReport(t *testing.T) {
	t.Parallel()
	for _, needed := range []bool{false, true} {
		r := &migrate.Report{Source: "tfe://example.com/acme", Secrets: []migrate.Secret{{SSHKey: "deploy"}}}
		if needed {
			r.Secrets = append(r.Secrets, migrate.Secret{Stack: "app", Env: "TOKEN"})
			r.NotCopied = []migrate.Omission{{Kind: migrate.KindUnconnected, Name: "acme/infra"}}
		}
		var out strings.Builder
		p := page.New(page.Options{})
		addMigrationOmissions(p, r)
		addMigrationSteps(p, r, "")
		if _, err := p.WriteTo(&out); err != nil {
			t.Fatal(err)
		}
		for _, text := range []string{"refuses to run", "1. Connect the repositories"} {
			if strings.Contains(out.String(), text) != needed {
				t.Errorf("%q should be shown: %t\n%s", text, needed, &out)
			}
		}
	}
}

func TestMigrationFailsUnlessComplete(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		report migrate.Report
		fails  bool
	}{
		{migrate.Report{NotCopied: []migrate.Omission{{}}}, false},
		{migrate.Report{NotCopied: []migrate.Omission{{Failed: true}}}, true},
		{migrate.Report{Held: []string{"app"}}, true},
	} {
		if err := checkMigration(&c.report); (err != nil) != c.fails {
			t.Errorf("%+v: %v", c.report, err)
		}
	}
}

func TestVerifySkipsOnlyLocalStacks(t *testing.T) {
	t.Parallel()
	g := &globals{&command.Globals{Out: io.Discard, Err: io.Discard}}
	local, changed := migrate.Check{Stack: "a", Local: true}, migrate.Check{Stack: "b", Outcome: migrate.PlanChanges}
	for _, c := range []struct {
		checks           []migrate.Check
		skipLocal, fails bool
	}{
		{[]migrate.Check{local}, false, true},
		{[]migrate.Check{local}, true, false},
		{[]migrate.Check{local, changed}, true, true},
	} {
		if err := g.showMigrationChecks(&connection{g: g}, c.checks, c.skipLocal); (err != nil) != c.fails {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
