//go:build integration && e2e

package terragrunt_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/zclconf/go-cty/cty"
	ctyjson "github.com/zclconf/go-cty/cty/json"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/support/tooltest"
)

// mockVariables maps the variables behind the mocks of each unit to their outputs.
var mockVariables = map[string]map[string]terragrunt.Ref{
	"live/prod/db": {"VPC_ID": {Dependency: "vpc", Key: "id"}, "VPC_CIDR": {Dependency: "vpc", Key: "cidr"}},
	"live/prod/app": {
		"DB_HOST": {Dependency: "db", Key: "host"}, "DB_PORT": {Dependency: "db", Key: "port"},
		"NETWORK_ID":   {Dependency: "live/prod/network.hcl#vpc", Key: "id"},
		"NETWORK_CIDR": {Dependency: "live/prod/network.hcl#vpc", Key: "cidr"},
	},
	"live/prod/whole": {"DB_HOST": {Dependency: "db", Key: "host"}},
}

type rendered struct {
	Inputs      map[string]any
	RemoteState struct{ Config map[string]any } `json:"remote_state"`
}

// TestAgainstTerragrunt compares the evaluation with Terragrunt's: every known value must
// be equal, and every input that changes with a mock must refer to it.
func TestAgainstTerragrunt(t *testing.T) {
	root, err := filepath.EvalSymlinks(t.TempDir())
	if err == nil {
		err = os.CopyFS(root, liveFiles(t))
	}
	if err != nil {
		t.Fatal(err)
	}
	run := func(dir, variable string, args ...string) []byte {
		cmd := exec.Command(args[0], args[1:]...)
		cmd.Dir = filepath.Join(root, dir)
		cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir(), "TG_TF_PATH=" + tooltest.Path(t, "tofu"), variable + "=changed",
			"AWS_ACCESS_KEY_ID=test", "AWS_SECRET_ACCESS_KEY=test", "AWS_EC2_METADATA_DISABLED=true",
			"AWS_ENDPOINT_URL=http://127.0.0.1:9", "AWS_ENDPOINT_URL_STS=http://127.0.0.1:9"}
		out, err := cmd.Output()
		if exit, ok := err.(*exec.ExitError); ok {
			t.Fatalf("%s: %v: %s", dir, args, exit.Stderr)
		} else if err != nil {
			t.Fatal(err)
		}
		return out
	}
	program := tooltest.Path(t, "e2e/terragrunt-1.0")
	render := func(dir, variable string) (r rendered) {
		if err := json.Unmarshal(run(dir, variable, program, "render", "--json"), &r); err != nil {
			t.Fatal(err)
		}
		return r
	}
	run(".", "UNUSED", "git", "init", "-q")
	run("live/prod/shop", "UNUSED", program, "stack", "generate")
	for _, dir := range liveUnits {
		u, err := terragrunt.Load(liveFiles(t), dir, terragrunt.Options{Root: root, Env: func(string) (string, bool) { return "", false }})
		if err != nil {
			t.Fatal(err)
		}
		want := render(dir, "UNUSED")
		if diff := cmp.Diff(any(want.RemoteState.Config), decodeValue(t, partial.Attr(u.Evaluated.RemoteState, "config"))); diff != "" {
			t.Errorf("%s: remote_state: %s", dir, diff)
		}
		for name, value := range want.Inputs {
			got := partial.Attr(u.Evaluated.Inputs, name)
			if !partial.Exact(got) && len(u.Inputs[name])+len(u.AnyInput) == 0 {
				t.Errorf("%s: input %s is unknown", dir, name)
			} else if partial.Exact(got) && !reflect.DeepEqual(value, decodeValue(t, got)) {
				t.Errorf("%s: input %s is %v, want %v", dir, name, decodeValue(t, got), value)
			}
		}
		for variable, ref := range mockVariables[dir] {
			changes := 0
			for name, value := range render(dir, variable).Inputs {
				if reflect.DeepEqual(value, want.Inputs[name]) {
					continue
				}
				refs := slices.Concat(u.Inputs[name], u.AnyInput)
				changes++
				if !slices.Contains(refs, ref) && !slices.Contains(refs, terragrunt.Ref{Dependency: ref.Dependency}) {
					t.Errorf("%s: input %s depends on %v, but has %v", dir, name, ref, refs)
				}
			}
			if changes == 0 {
				t.Errorf("%s: %s changes no input", dir, variable)
			}
		}
	}
}

func decodeValue(t *testing.T, v cty.Value) (out any) {
	t.Helper()
	data, err := ctyjson.SimpleJSONValue{Value: v}.MarshalJSON()
	if err == nil {
		err = json.Unmarshal(data, &out)
	}
	if err != nil {
		t.Fatal(err)
	}
	return out
}
