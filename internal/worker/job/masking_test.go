package job

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/assize-iac/assize/internal/plan/secret/secrettest"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// TestMasking covers the log of a remote run. Package runner tests its reports and hooks.
func TestMasking(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	module, err := os.OpenRoot(dir)
	if err = cmp.Or(err, os.WriteFile(filepath.Join(dir, "main.tf"), []byte(secrettest.Configuration()), 0o600)); err != nil {
		t.Fatal(err)
	}
	defer module.Close()

	var log bytes.Buffer
	base := &job{server: &client{}, spool: &spooledLog{full: true}, host: &Host{Log: &log}}
	j := &stackWorkspace{workspace: &workspace{job: base, module: module}}
	j.stack = runner.New(tofu.Tool{Name: "tofu", Env: secrettest.Environ()}, dir)
	j.Inputs.Variables = []attempt.Variable{
		{Key: "a", Value: secrettest.Server.Value(), Sensitive: true},
		{Key: "b", Value: `{ user = "postgres", port = 5432 }`, HCL: true, Sensitive: true},
	}
	j.addStackSecrets()
	j.addStateSecrets([]byte(secrettest.State()))

	for _, source := range []secrettest.Source{secrettest.Environment, secrettest.Server, secrettest.Declared, secrettest.Ephemeral, secrettest.Stored} {
		log.Reset()
		fmt.Fprint(j.stack.Session().Out(), source.Text())
		source.Check(t, "the log", log.String())
		line, _ := describeError(errors.New(source.Text()), j.secrets)
		source.Check(t, "the run's error", line)
	}
}
