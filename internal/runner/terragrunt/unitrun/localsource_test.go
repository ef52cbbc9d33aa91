package unitrun

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/repo/terragrunt"
)

func TestLocateInClone(t *testing.T) {
	const remote = "git::https://git.example.test/acme/catalog.git//modules/net?ref=v1"
	for _, tc := range []struct{ source, clone, want, refusal string }{
		{source: remote, clone: "/clone", want: "/clone//modules/net"},
		{source: remote, clone: "/clone/", want: "/clone//modules/net"},
		{source: remote, clone: "/clone//modules/net", want: "/clone//modules/net"},
		{source: "../modules//db", clone: "../clone", want: "../clone//db"},
		{source: "git::ssh://git@git.example.test/acme/vpc.git?ref=*", clone: "/clones", want: "/clones//vpc"},
		{source: "git::*//modules/net", clone: "/clone", want: "/clone//modules/net"},
		{source: "", clone: "/clone"},
		{source: remote, clone: "/clone//modules/db", refusal: "names the module modules/db, but net has the module modules/net"},
		{source: "git::https://git.example.test/catalog.git//modules/*", clone: "/clone", refusal: "cannot tell which module"},
		{source: "*", clone: "/clone", refusal: "cannot tell which module"},
	} {
		got, err := locateInClone("TG_SOURCE", tc.clone, &terragrunt.Unit{Dir: "net", Source: terragrunt.Source{Text: tc.source}})
		if got != tc.want || (err != nil) != (tc.refusal != "") || err != nil && !strings.Contains(err.Error(), tc.refusal) {
			t.Errorf("%+v: got %q, %v", tc, got, err)
		}
	}
}
