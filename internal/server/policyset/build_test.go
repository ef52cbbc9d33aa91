package policyset

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/policy"
	policybundle "github.com/assize-iac/assize/internal/policy/bundle"
	"github.com/assize-iac/assize/internal/policy/regotest"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/run"
)

// The script server_policy_sets covers the other languages, and confinement.
var engines = []policy.Engine{regotest.New()}

const (
	password = "hunter2-canary-77"
	planJSON = `{"format_version":"1.2","terraform_version":"1.9.0","planned_values":{},"configuration":{},"resource_changes":[{"address":"terraform_data.a",` +
		`"mode":"managed","type":"terraform_data","name":"a","provider_name":"terraform.io/builtin/terraform","change":{"actions":["create"],` +
		`"before":null,"after":{"input":"` + password + `"},"after_unknown":{},"before_sensitive":false,"after_sensitive":{}}}]}` + "\n"
	denyAll  = "package main\ndeny contains r.address if some r in input.resource_changes\n"
	denyData = "package main\ndeny contains data.text if input.resource_changes[_]\n"
	waiver   = "- {rule: deny, address: '*', reason: r, owner: o, expires: %s}\n"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// archiveOf converts txtar to .tar.gz.
func archiveOf(files string) []byte {
	p := packer{files: map[string][]byte{}}
	for _, f := range txtar.Parse([]byte(files)).Files {
		p.files[f.Name] = f.Data
	}
	return must(p.buildArchive())
}

// evaluateToLines evaluates policies that share an artifact, and returns one line for each.
func evaluateToLines(t *testing.T, artifact []byte, policies ...run.Policy) string {
	e := Evaluation{Engines: engines, Plan: must(plan.Decode([]byte(planJSON))), Secrets: secret.Given(password, "", "x"), Now: time.Now(),
		Provenance: run.Request{Configuration: "cfg_1"}.Provenance(".", api.InputSubject{ID: "stk_1"}),
		Facts:      []byte(`{"run":{"workspace":{"name":"prod"}}}`), Read: func(run.Policy) ([]byte, error) { return artifact, nil }}
	var lines []string
	for _, v := range must(e.Verdicts(t.Context(), policies)) {
		line := strings.TrimSpace(fmt.Sprint(v.Path, " ", v.Outcome, " ", v.Error))
		for _, f := range v.Findings {
			line += fmt.Sprintf(" [%s %s: %s]", f.Level, f.Rule, f.Message)
		}
		if text := fmt.Sprint(v); strings.Contains(text, password) || strings.Contains(text, base64.StdEncoding.EncodeToString([]byte(password))) {
			t.Errorf("the verdict holds the secret: %s", text)
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}

func buildAndEvaluate(t *testing.T, archive []byte) string {
	b := must(Build(t.Context(), engines, bytes.NewReader(archive)))
	if b.Bundle == nil {
		return b.FailureCode + ": " + b.Error
	}
	var policies []run.Policy
	for _, p := range b.Policies {
		policies = append(policies, run.Policy{Kind: run.PolicyPublished, Name: fmt.Sprintf("%s(%d)", p.Path, p.Tests), Path: p.Path, Digest: "d"})
	}
	return evaluateToLines(t, b.Bundle, policies...)
}

func TestBuild(t *testing.T) {
	tmp := t.TempDir()
	t.Setenv("TMPDIR", tmp)
	const listed = "-- p.rego --\n" + denyAll + "-- assize.yaml --\n"
	const value = "input.resource_changes[0].change.after.input"
	for _, c := range [][2]string{
		{"-- ./p.rego --\n" + denyAll + "-- ._p.rego --\nmacOS", "policy(0) failed [deny deny: terraform_data.a]"},
		{"-- p.rego --\n" + denyData + "-- data.json --\n{\"text\":\"no\"}", "policy(0) failed [deny deny: no]"},
		{"-- p.rego --\npackage main\ndeny contains input.run.workspace.name if input.resource_changes[_]", "policy(0) failed [deny deny: prod]"},
		{"-- p.rego --\npackage main\ndeny contains " + value + " if true", "policy(0) failed [deny deny: (sensitive)]"},
		{"-- p.rego --\npackage main\ndeny contains base64.encode(" + value + ") if true", "policy(0) failed [deny deny: (sensitive)]"},
		{"-- p.rego --\npackage main\ndeny contains concat(\"\", [\"x\", base64.encode(" + value + ")]) if true", "policy(0) errored the policy result contains"},
		{"-- p.rego --\npackage stackship.v1\ndecision := {\"findings\": [{\"id\": input.run.kind, \"title\": \"t\", \"message\": json.marshal(" + value + ")}]}",
			"policy(0) failed [deny manual: null]"},
		{listed + "policies: [{path: p.rego}]\nexceptions: e.yaml\n-- e.yaml --\n" + fmt.Sprintf(waiver, "2999-01-01"), "p.rego(0) passed [deny"},
		{listed + "policies: [{path: p.rego}]\nexceptions: e.yaml\n-- e.yaml --\n" + fmt.Sprintf(waiver, "2001-01-01"),
			"p.rego(0) failed [deny deny: terraform_data.a] [warn expired-exception"},

		{"", "invalid_source: invalid policy archive: it is empty"},
		{"-- ../p.rego --\n", "invalid_source: invalid policy archive: the name"},
		{"-- ./p.rego --\n-- p.rego --\n", "invalid_source: invalid policy archive: the name"},
		{"-- a --\n-- a/p.rego --\n", "invalid_source: invalid policy archive"},
		{"-- README --\n", "invalid_source: policy policy contains no policy"},
		{"-- p.rego --\n" + denyAll + "-- p_test/a.want --\n", "invalid_source: p_test/a.want would be ignored"},
		{listed + "policies: [{path: ../policy.tar.gz}]", "invalid_source: invalid path"},
		{listed + "policies: [{path: p.rego, data: ['a.json,../b.json']}]", "invalid_source: invalid path"},
		{listed + "policies: [{path: p.rego, stacks: [prod]}]", "invalid_source: policy p.rego sets stacks"},
		{listed + "policies: [{path: p.rego}]\nexceptions: e.yaml", "invalid_source: exceptions e.yaml"},
		{"-- p.rego --\npackage main\ndeny contains", "compile_failed"},
		{"-- p.rego --\n" + denyAll + "-- p_test.rego --\npackage main\ntest_a if false", "tests_failed: policy: data.main.test_a failed"},
		{listed + "policies: [{path: p.rego}]\n-- p_test/a.want --\n-- p_test/a.json --\n" + planJSON, "tests_failed: p.rego: fixture a: missing [], unexpected"},
	} {
		if got := buildAndEvaluate(t, archiveOf(c[0])); !strings.HasPrefix(got, c[1]) {
			t.Errorf("%s\n got %s\nwant %s", c[0], got, c[1])
		}
	}
	if left := must(os.ReadDir(tmp)); len(left) > 0 {
		t.Errorf("builds left %v", left)
	}
}

func TestBuildRejectsLinks(t *testing.T) {
	var out bytes.Buffer
	compressed := gzip.NewWriter(&out)
	entries := tar.NewWriter(compressed)
	_ = entries.WriteHeader(&tar.Header{Name: "p.rego", Typeflag: tar.TypeSymlink, Linkname: "q.rego"})
	entries.Close()
	compressed.Close()
	if got := buildAndEvaluate(t, out.Bytes()); !strings.Contains(got, "not a regular file") {
		t.Error(got)
	}
}

func TestPack(t *testing.T) {
	dir := t.TempDir()
	files := txtar.Parse([]byte("-- all/p.rego --\n" + denyAll + "-- all/p_test.rego --\npackage main\ntest_a if true\n" +
		"-- all_test/a.json --\n" + planJSON + "-- all_test/a.want --\ndeny deny terraform_data.a\n" +
		"-- text.rego --\n" + denyData + "-- d/x.yaml --\ntext: from data\n-- lib/l.rego --\npackage lib\nf(x) := upper(x)\n" +
		"-- team/t.rego --\npackage main\ndeny contains data.lib.f(input.resource_changes[_].name) if true\n" +
		"-- e.yaml --\n" + fmt.Sprintf(waiver, "2999-01-01, policy: all") + "-- assize.yaml --\npolicies: [{path: text.rego, data: [d]}]\n"))
	built := must(policybundle.Build(must(policy.Checked(engines, policy.Source{Language: api.Rego, Files: []policy.File{{Name: "p.rego", Data: []byte(denyAll)}}}))))
	files.Files = append(files.Files, txtar.File{Name: "b.tgz", Data: built})
	if err := txtar.Write(files, dir); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		dir     string
		options repo.PolicyOptions
		want    string
	}{
		{"", repo.PolicyOptions{Any: []string{"all/"}}, "all(2) failed"},
		{"all", repo.PolicyOptions{Any: []string{"."}}, "all(2) failed"},
		{"lib", repo.PolicyOptions{Any: []string{"../all/p.rego"}}, "p.rego(1) failed"},
		{"", repo.PolicyOptions{Any: []string{"all"}, Exceptions: []string{"e.yaml"}}, "all(2) passed"},
		{"", repo.PolicyOptions{Any: []string{"lib", "team"}}, "lib,team(0) failed [deny deny: A]"},
		{"", repo.PolicyOptions{Any: []string{"b.tgz"}}, "b.tgz(0) failed"},
		{"lib", repo.PolicyOptions{}, "text.rego(0) failed [deny deny: from data]"},
	} {
		if got := buildAndEvaluate(t, must(Pack(filepath.Join(dir, c.dir), c.options))); !strings.HasPrefix(got, c.want) {
			t.Errorf("%v in %q: got %s, want %s", c.options.Any, c.dir, got, c.want)
		}
	}
	if got := buildAndEvaluate(t, built); !strings.HasPrefix(got, "policy.tar.gz(0) failed") {
		t.Errorf("a bundle as the archive: %s", got)
	}
}
