package setup

import (
	"strings"
	"testing"

	"golang.org/x/tools/txtar"
)

func TestNothingIsPromotedFromASandbox(t *testing.T) {
	var archive txtar.Archive
	for _, name := range []string{"sandbox", "dev", "prod"} {
		archive.Files = append(archive.Files, txtar.File{Name: name + "/app/main.tf", Data: []byte("terraform {\n  backend \"local\" {}\n}\n")})
	}
	const want = `environments:
  - name: dev
    stacks: [dev]
  - name: prod
    stacks: [prod]
  - name: sandbox
    stacks: [sandbox]
    shared: true
`
	if got := writeProposal(t, writeCheckout(t, &archive)); !strings.Contains(got, want) {
		t.Errorf("got:\n%s\nwant in it:\n%s", got, want)
	}
}
