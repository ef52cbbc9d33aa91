//go:build unix

package binding

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/runner/runnertest"
	"github.com/assize-iac/assize/internal/support/problem"
)

func TestUnfetchedContentRefusesAPlan(t *testing.T) {
	t.Parallel()
	const (
		pointer = "version https://git-lfs.github.com/spec/v1\n" +
			"oid sha256:1111111111111111111111111111111111111111111111111111111111111111\nsize 12\n"
		addSubmodule = "mkdir -p vendor/outer; git update-index --add --cacheinfo 160000,$(git rev-parse HEAD),vendor/outer"
		usesPointer  = `app uses "assets/code.zip", which is a Git LFS pointer`
		update       = "git submodule update --init --recursive"
		pull         = "git lfs pull"
	)
	for _, tc := range []struct{ name, main, planJSON, want, hint string }{
		{name: "a module in a submodule", main: `module "m" { source = "../vendor/outer/inner" }`,
			want: `app calls a module in the submodule "vendor/outer", which is not checked out`, hint: update},
		{name: "a set of files that reaches into a submodule", main: `locals { users = fileset("../vendor", "**/*.json") }`,
			want: `app reads files in the submodule "vendor/outer"`, hint: update},
		{name: "a set of files above a submodule", main: `locals { users = fileset("../vendor", "*.json") }`},
		{name: "a hashed pointer", main: `locals { code = filesha256("../assets/code.zip") }`, want: usesPointer, hint: pull},
		{name: "a pointer that the plan names", planJSON: `{"input": "./../assets/code.zip", "id": "a"}`, want: usesPointer, hint: pull},
		{name: "a name that ends like a pointer's", planJSON: `{"input": "bytecode.zip", "id": "a"}`},
		{name: "an unrelated stack", main: `resource "terraform_data" "x" {}`},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			c := newCheckout(t, map[string]string{
				"app/main.tf":     tc.main,
				"assets/code.zip": pointer,
				".gitattributes":  "*.zip filter=lfs -text\n",
				".gitmodules":     "[submodule \"vendor/outer\"]\n\tpath = vendor/outer\n\turl = ../outer\n",
			})
			c.run(addSubmodule)

			unfetched, err := c.CheckFetched(t.Context())
			if err == nil {
				planned := c.mustBind(&plan.Plan{Raw: []byte(tc.planJSON)}, "")
				err = unfetched.CheckPlan(&planned)
			}
			runnertest.CheckError(t, err, tc.want)
			if err != nil && !strings.Contains(problem.Hint(err), tc.hint) {
				t.Errorf("got the hint %q, want %q", problem.Hint(err), tc.hint)
			}
		})
	}
}
