package cli

import (
	"cmp"
	"context"
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"hash"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/policy/suite"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file adds a fixture to a policy's tests (docs/reference/testing.md#add-a-fixture).

var fixtureName = lazy.Regexp(`^[\pL\pN_][\pL\pN_.-]{0,99}$`)

// validateAdd checks the flags that add a fixture.
func (o *testOptions) validateAdd(paths []string) error {
	switch {
	case o.add == "" && o.source != "":
		return problem.New(api.Invalid, "--from requires --add").WithHint("name the new fixture: --add NAME")
	case o.add == "":
		return nil
	case !fixtureName().MatchString(o.add):
		return problem.New(api.Invalid, "invalid --add %.120q: must be a name of at most 100 letters, digits, _, . and -", o.add).
			WithHint("assize policy test POLICY --add public-bucket --from STACK")
	case len(paths) != 1:
		return problem.New(api.Invalid, "--add requires exactly one policy").WithHint("assize policy test POLICY --add %s --from STACK", o.add)
	case !o.update && repo.HasFixture(o.dir, o.fixtureDir(paths[0]), o.add):
		return problem.New(api.Conflict, "%s already has the fixture %s", o.fixtureDir(paths[0]), o.add).WithHint("choose another name, or replace it with --update")
	}
	return nil
}

// fixtureDir returns the directory of a policy's fixtures.
func (o *testOptions) fixtureDir(path string) string {
	return cmp.Or(o.plans, repo.FixtureDir(o.dir, path))
}

// addFixture writes a plan without its secrets, and the findings of the policy on that plan.
func (g *globals) addFixture(cmd *cobra.Command, o testOptions, path string, how testMode) error {
	t, isLinked := how.linked[path]
	if !isLinked {
		var err error
		if t, err = g.readTestedPolicy(o, path, how); err != nil {
			return err
		}
	}
	original, err := g.readFixtureSource(cmd, o)
	if err != nil {
		return err
	}
	data, err := original.WithSecrets(digestSecrets(original)).WithoutSecrets()
	if err != nil {
		return problem.New(api.Internal, "cannot remove the plan's secrets: %w", err)
	}
	fixture, err := suite.DecodeFixture(data)
	if err != nil {
		return problem.New(api.Invalid, "the plan is not valid without its secrets: %w", err).WithHint("use a plan whose resource addresses hold no secret")
	}

	session := t.openSession(t.src)
	defer session.Close()
	verdict := session.Evaluate(fixture)
	if verdict.Outcome == api.Errored {
		return problem.New(api.Invalid, "%s", verdict.Error).WithHint("%s", verdict.Hint)
	}
	findings := suite.Found(verdict).String()
	if findings != suite.Found(session.Evaluate(original)).String() {
		g.printWarnings("the policy has other findings on the fixture than on the original plan, as when it reads a secret; edit the fixture's values and run --update")
	}

	planFile, err := repo.WriteFixture(o.dir, o.fixtureDir(path), o.add, data)
	if err != nil {
		return err
	}
	wantFile, err := repo.WriteWant(o.dir, o.fixtureDir(path), o.add, findings)
	if err != nil {
		return err
	}
	fmt.Fprintf(g.Err, "Wrote %s without its secrets, and its findings in %s. Review both before you commit them.\n", page.Visible(planFile), page.Visible(wantFile))
	return nil
}

// readFixtureSource returns the plan that --from names, with all the secrets that are known of it.
func (g *globals) readFixtureSource(cmd *cobra.Command, o testOptions) (*plan.Plan, error) {
	file := o.source
	if !filepath.IsAbs(file) && file != "-" {
		file = filepath.Join(o.dir, file)
	}
	if info, err := os.Stat(file); file != "-" && (err != nil || info.IsDir()) {
		if o.source == "" && !holdsConfiguration(o.dir) {
			return nil, problem.New(api.Invalid, "no plan was named, and the working directory is not a stack").
				WithHint("add --from STACK, or --from FILE for a saved plan")
		}
		if ext := filepath.Ext(file); err != nil && (ext == ".json" || ext == ".tfplan") {
			return nil, problem.New(api.NotFound, "%s does not exist", o.source).WithHint("assize plan STACK --out FILE saves the file in the stack's directory: --from STACK/FILE")
		}
		return g.readStackPlan(cmd.Context(), stackRef{dir: o.dir, key: o.source}, (*checkout.Job).PlanUnsaved)
	}

	if at, own, isOwn := findOwnPlan([]string{file}); isOwn && own != "" {
		return g.readStackPlan(cmd.Context(), at, func(j *checkout.Job, ctx context.Context) (*plan.Plan, error) { return j.ReadSavedPlan(ctx, own) })
	}
	documents, planFiles := []string{file}, []string(nil)
	if isZipFile(file) {
		documents, planFiles = nil, documents
	}
	in, err := g.onePlan(cmd.Context(), cmd, documents, planFiles)
	return in.Plan, err
}

// readStackPlan returns the plan that read gets from a stack, with the secrets that the stack was given.
func (g *globals) readStackPlan(ctx context.Context, at stackRef, read func(*checkout.Job, context.Context) (*plan.Plan, error)) (*plan.Plan, error) {
	j, err := at.openJob(g, settings.Plan)
	if err != nil {
		return nil, err
	}
	ctx, _, stop := g.attachJob(ctx, j, true)
	defer stop()
	j.Stack.Console.Terse = true
	p, err := read(j, ctx)
	if err != nil {
		return nil, err
	}
	return p.WithSecrets(j.Stack.Secrets.Given()), nil
}

// digestSecrets returns the unsalted digests of a plan's secrets, as providers compute them. A fixture is committed, and
// a weak password could be guessed from one.
func digestSecrets(p *plan.Plan) secret.Catalog {
	var digests []string
	for _, text := range p.Secrets().Texts() {
		for _, h := range []hash.Hash{md5.New(), sha1.New(), sha256.New(), sha512.New()} {
			h.Write([]byte(text))
			digests = append(digests, hex.EncodeToString(h.Sum(nil)), base64.StdEncoding.EncodeToString(h.Sum(nil)))
		}
	}
	return secret.Given(digests...)
}
