package unitrun

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/assize-iac/assize/internal/repo/terragrunt"
)

func TestMocksOfAnOutputsBlockAreRefused(t *testing.T) {
	const mock = "output \"subnet\" {\n mock_value = \"invented\"\n}\n"
	const shallow = "mock_strategy {\n merge_with_state = \"shallow\"\n}\n"
	applied := func(name string) Outputs { return Outputs{"net": {name: {Value: "real"}}} }
	for _, tc := range []struct {
		name, outputs string
		given         Outputs
		refused       bool
	}{
		{name: "no state", outputs: mock, refused: true},
		{name: "a real output", outputs: shallow + mock, given: applied("subnet")},
		{name: "a merged mock", outputs: shallow + mock, given: applied("other"), refused: true},
		{name: "a mock that is not merged", outputs: mock, given: applied("other")},
		{name: "an output without a mock", outputs: "output \"subnet\" {}\n"},
	} {
		root := t.TempDir()
		if err := os.CopyFS(root, fstest.MapFS{
			"net/terragrunt.hcl": {Data: []byte("outputs {\n" + tc.outputs + "}\n")},
			"app/terragrunt.hcl": {Data: []byte("dependency \"net\" {\n config_path = \"../net\"\n}\ninputs = { subnet = try(dependency.net.outputs.subnet, null) }\n")},
		}); err != nil {
			t.Fatal(err)
		}
		app, err := Load("app", terragrunt.Options{Root: root})
		if err != nil {
			t.Fatal(err)
		}
		err = app.CheckMocks(tc.given, func(_, _ string) bool { return false })
		if (err != nil) != tc.refused || tc.refused && !strings.Contains(err.Error(), "dependency.net.outputs.subnet would come from") {
			t.Errorf("%s: got %v", tc.name, err)
		}
		if unknowns := app.upstreamUnits()["net"].Unknowns; len(unknowns) > 0 {
			t.Errorf("%s: every change affects the upstream: %+v", tc.name, unknowns)
		}
	}
}

func TestMocksOfAGeneratedUnitAreRefused(t *testing.T) {
	root := t.TempDir()
	if err := os.CopyFS(root, fstest.MapFS{
		"catalog/terragrunt.hcl":   {Data: []byte("outputs {\n output \"id\" { mock_value = \"invented\" }\n}\n")},
		"net/terragrunt.stack.hcl": {Data: []byte("unit \"vpc\" {\n source = \"../catalog\"\n path = \"main\"\n}\n")},
		"app/terragrunt.hcl":       {Data: []byte("dependency \"net\" { config_path = \"../net\" }\ninputs = { id = dependency.net.outputs.vpc.id }\n")},
	}); err != nil {
		t.Fatal(err)
	}
	app, err := Load("app", terragrunt.Options{Root: root})
	if err != nil {
		t.Fatal(err)
	}
	none := func(_, _ string) bool { return false }
	if err := app.CheckMocks(Outputs{}, none); err == nil || !strings.Contains(err.Error(), "dependency.net.outputs.vpc would come from") {
		t.Errorf("before the apply: got %v", err)
	}
	if err := app.CheckMocks(Outputs{"net/.terragrunt-stack/main": {"id": {Value: "real"}}}, none); err != nil {
		t.Errorf("after the apply: got %v", err)
	}
}
