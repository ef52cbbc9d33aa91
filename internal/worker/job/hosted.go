package job

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/tofu/providerhost"
	"github.com/assize-iac/assize/internal/tofu/toolchain"
	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// A Host is a CI job that executes attempts without a sandbox. The tool inherits the CI job's
// environment, home directory and CLI configuration.
type Host struct {
	Dir   string // an empty working directory
	Tools *toolchain.Store
	Log   io.Writer // gets a copy of the redacted log
	// Schemas carries the plan's provider schemas to the policy phase of the same job.
	Schemas Schemas
}

// Schemas holds provider schemas by the digest of their package.
type Schemas map[string]*providerhost.SharedSchema

// Execute runs one attempt and returns the result that the server has received.
func (h Host) Execute(boot attempt.Bootstrap) (attempt.Result, error) {
	j := &job{boot: boot, work: h.Dir, host: &h}
	err := j.run()
	return j.result, err
}

// installTool installs the run's tool when the executor has not supplied it. The run's first attempt also tells the server
// the tool's exact version and digest, which later attempts must use.
func (j *job) installTool(ctx context.Context) (err error) {
	tools := toolchain.New(toolchain.Options{Dir: filepath.Join(j.work, "tools"), Mirror: j.boot.ToolMirror, Keyring: j.boot.ToolKeyring,
		Warn: func(text string) { j.printWarnings(text) }})
	if j.host != nil {
		tools = j.host.Tools
	}
	pin := toolchain.Pin{Name: j.Tool.Name, Version: j.Tool.Version, Digest: j.Tool.Digest}
	if pin.Digest == "" {
		if pin, err = tools.ResolveRun(ctx, pin, j.ToolChoice); err != nil {
			return err
		}
		j.Tool = api.Tool{Name: pin.Name, Version: pin.Version, Digest: pin.Digest}
		if err := j.server.callAPI(attempt.PinRoute, attempt.PinTool{Pin: attempt.Pin(pin), Platform: platform}, nil); err != nil {
			return err
		}
	}
	j.boot.Tool, err = tools.Install(ctx, pin)
	return err
}

// explainTool logs why the run's tool was selected.
func (w *workspace) explainTool() {
	if w.ToolChoice == nil {
		return
	}
	if reason := w.ToolChoice.Explain(w.Tool.Name); reason != "" {
		fmt.Fprintf(w.log, "Using %s %s: %s\n", w.Tool.Name, w.Tool.Version, reason)
	}
}

// checkStateTool refuses to run OpenTofu on a state that Terraform wrote, or the reverse, unless the tool was chosen
// explicitly. It applies to a state in the stack's own backend, which the server could not read when it selected the tool.
func (ph *planPhase) checkStateTool(ctx context.Context) error {
	if !ph.result.OwnBackend || ph.ToolChoice == nil || ph.ToolChoice.Explicit {
		return nil
	}
	snapshot, err := ph.stack.Work.LastPulled(ctx)
	if err != nil {
		return err
	}
	written := selection.State{Providers: snapshot.Providers}
	if warning := ph.ToolChoice.StateWarning(ph.Tool.Name, written); warning != "" && snapshot.Lineage != "" && ph.result.OwnBackend {
		ph.printWarnings(warning)
	}
	return ph.ToolChoice.CheckState(ph.Tool.Name, written)
}

// hostCLIConfig returns the CI job's own CLI configuration, such as its .terraformrc. It returns "" in a sandbox.
func (w *workspace) hostCLIConfig() (string, error) {
	if w.host == nil {
		return "", nil
	}
	if file := cmp.Or(os.Getenv("TF_CLI_CONFIG_FILE"), os.Getenv("TERRAFORM_CONFIG")); file != "" {
		text, err := os.ReadFile(file)
		if err != nil {
			return "", fmt.Errorf("cannot read the job's CLI configuration: %w", err)
		}
		return string(text) + "\n", nil
	}
	for _, name := range []string{"." + w.Tool.Name + "rc", ".terraformrc"} {
		if text, err := os.ReadFile(filepath.Join(os.Getenv("HOME"), name)); !os.IsNotExist(err) {
			return string(text) + "\n", err
		}
	}
	return "", nil
}
