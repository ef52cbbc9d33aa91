package terragrunt_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/repo/terragrunt"
)

func TestMarkGlobAsRead(t *testing.T) {
	for _, c := range []struct{ arguments, globs, reads string }{
		{`"${get_repo_root()}/c/*.yaml"`, "[c/*.yaml]", "c/one.yaml"},
		{`"../../c/?ne.*"`, "[c/?ne.*]", "c/one.json c/one.yaml"},
		{`"../../c/*.toml"`, "[c/*.toml]", ""},
		{`"../../absent/*"`, "[absent/*]", ""},
		{`"../../c/one.json"`, "[c/one.json]", "c/one.json"},
		{`"../../c/**"`, "[c/**/*]", "c/d/one.yaml c/one.json c/one.yaml"},
		{`"../../c/**.yaml"`, "[c/**/*.yaml]", "c/d/one.yaml c/one.yaml"},
		{`"../../c/**/*.yaml"`, "[c/**/*.yaml]", "c/d/one.yaml"},
		{`"../../c/**/one.yaml"`, "[c/**/one.yaml]", "c/d/one.yaml c/one.yaml"},
		{`"../../c/{*.json,**/*.yaml}"`, "[c/**/*.yaml c/*.json]", "c/d/one.yaml c/one.json"},
		{`"--terragrunt-boundary=/", "../../c/*.json"`, "[c/*.json]", "c/one.json"},
		{`"--terragrunt-boundary", "/", "../../c/*.json"`, "[c/*.json]", "c/one.json"},

		// The result of these patterns is unknown, so reading it may read anything.
		{`"../../c/[a-z]*.yaml"`, "[** c/[a-z]*.yaml]", ""},
		{`"../../c/{a,{b,c}}"`, "[** c/{a,{b,c}}]", ""},
		{`"../../c/one{,.yaml}"`, "[** c/one{,.yaml}]", ""},
		{`"../../c/${run_cmd("x")}/*"`, "[** c/**]", ""},
	} {
		config := fmt.Sprintf("locals { files = mark_glob_as_read(%s) }\ninputs = { a = [for f in local.files : file(f)] }", c.arguments)
		u, err := terragrunt.Load(withUnit(config, "c/one.yaml", "", "c/one.json", "", "c/d/one.yaml", ""), "a/b", terragrunt.Options{})
		if err != nil {
			t.Fatalf("%s: %v", c.arguments, err)
		}
		reads := strings.Join(slices.DeleteFunc(u.Files, func(name string) bool { return name == u.Config }), " ")
		if fmt.Sprint(u.Globs) != c.globs || reads != c.reads {
			t.Errorf("%s watches %v and reads %q, want %s and %q", c.arguments, u.Globs, reads, c.globs, c.reads)
		}
		if warns := len(u.Unknowns) > 0; warns != slices.Contains(u.Globs, terragrunt.Everything) {
			t.Errorf("%s has the unknowns %v", c.arguments, u.Unknowns)
		}
	}
}
