package job

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/diagnostic"
	"github.com/assize-iac/assize/internal/rootmodule"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/tofu"
)

// Paths in the working directory.
const (
	dataDir     = ".terraform"
	modulesDir  = dataDir + "/modules"
	backendFile = dataDir + "/terraform.tfstate"
	lockFile    = ".terraform.lock.hcl"
	erroredFile = "errored.tfstate"
)

// Directories in the runner's own.
const (
	configDir   = "config"
	checkoutDir = "checkout" // see [job.nameTree]
	privateDir  = "private"
)

const platform = runtime.GOOS + "_" + runtime.GOARCH

type object = map[string]any

// prepareWorkspace verifies the tool and sets up its environment. Meanwhile populate fills the
// empty configuration directory.
func (j *job) prepareWorkspace(populate func() error) (err error) {
	defer j.stack.Console.Stopwatch.Start(diagnostic.Download)()
	if j.Phase == run.PhasePlan || j.Phase == run.PhaseApply {
		product := map[string]string{"tofu": "OpenTofu", "terraform": "Terraform"}[j.Tool.Name]
		fmt.Fprintf(j.log, "%s v%s\non %s\nInitializing plugins and modules...\n", product, j.Tool.Version, platform)
		j.explainTool()
	}
	tool := tofu.Tool{Name: j.Tool.Name, Path: j.boot.Tool, Digests: &tofu.Digests{Stamp: j.boot.ToolStamp}}
	verified := make(chan error, 1)
	go func() {
		digest, err := tool.Digest()
		if err == nil && digest != j.Tool.Digest {
			err = fmt.Errorf("the %s binary does not match the run's pinned digest; start a new run", tool.Name)
		}
		verified <- err
	}()
	j.stack.Tool.Pin(tool, j.Tool.Version)
	j.stack.Work.MoveTo(filepath.Join(j.work, configDir))
	j.stack.Console.Terse = true
	if err := os.Mkdir(j.stack.Work.ToolDir(), 0o755); err != nil {
		return err
	}
	if err := os.MkdirAll(string(j.hostCache()), 0o700); err != nil {
		return err
	}
	if j.tree, err = os.OpenRoot(j.stack.Work.ToolDir()); err != nil {
		return err
	}
	j.module = j.tree
	if err := j.setEnvironment(); err != nil {
		return err
	}
	return cmp.Or(populate(), <-verified)
}

// privatePath returns a path among the runner's own files. They are outside the
// configuration, where fileset and archive_file would find them.
func (j *job) privatePath(name ...string) string {
	return filepath.Join(append([]string{j.work, privateDir}, name...)...)
}

func (j *job) planFile() string { return j.privatePath("run.tfplan") }

// installConfiguration extracts the configuration. An uploaded one gets the run's stack
// as its backend.
func (j *job) installConfiguration() (err error) {
	if err := j.extractArchive(run.FileConfiguration, j.tree, nil); err != nil {
		return err
	}
	j.dir = path.Clean(strings.Trim(j.Directory, "/"))
	stale := []string{dataDir, erroredFile} // uploaded modules need not match their sources
	if j.Repository == nil {
		stale = append(stale, "terraform.tfstate", "terraform.tfstate.d") // init would migrate them
	} else if err := j.openRepository(); err != nil {
		return err
	}
	if j.module, err = j.tree.OpenRoot(j.dir); err != nil {
		return fmt.Errorf("the configuration has no directory %q; correct the stack's working directory", j.dir)
	}
	j.stack.Work.MoveTo(filepath.Join(j.tree.Name(), j.dir))
	j.committed = j.readCommittedData()
	for _, name := range stale {
		if err := j.module.RemoveAll(name); err != nil {
			return err
		}
	}
	if err := j.installCredentials(); err != nil {
		return err
	}
	mkdirErr := j.module.Mkdir(dataDir, 0o755)
	setErr := j.setOptions()
	if err := cmp.Or(mkdirErr, setErr); err != nil || j.Repository != nil {
		return err
	}
	if err := j.replaceBackend(); err != nil {
		return err
	}
	return j.allowCloudRemoteState()
}

// allowCloudRemoteState selects the run's workspace by file instead of TF_WORKSPACE if the
// configuration may read a state with backend = "cloud", which would reject that variable.
func (j *job) allowCloudRemoteState() error {
	text := rootmodule.ReadClearText(j.stack.Work.ToolDir(), j.Tool.Name)
	if !slices.Contains(text.Literals, "terraform_remote_state") || !slices.Contains(text.Literals, "cloud") {
		return nil
	}
	j.stack.Env.Unset("TF_WORKSPACE")
	return j.module.WriteFile(path.Join(dataDir, "environment"), []byte(j.Stack), 0o644)
}

// replaceBackend makes an uploaded configuration keep its state in the run's stack. The
// host comes from the environment, which keeps it out of the plan: another replica may apply that.
func (j *job) replaceBackend() error {
	dir, err := fs.Sub(j.tree.FS(), j.dir) // a file may link to another directory
	if err != nil {
		return err
	}
	files, err := rootmodule.UseCloud(dir, j.Tool.Name, j.Organisation, j.Stack)
	if err == nil && len(files) == 0 {
		// With only a backend, the tool would plan to destroy everything.
		if !j.Request.Destroy {
			return fmt.Errorf("directory %q has no configuration files for %s; check the upload and the stack's working directory", j.dir, j.Tool.Name)
		}
		if err := j.module.WriteFile("main.tf", nil, 0o600); err != nil {
			return err
		}
		return j.replaceBackend()
	}
	for name, content := range files {
		j.edited = append(j.edited, name)
		if err == nil {
			err = j.module.Remove(name)
		}
		if err == nil {
			err = j.module.WriteFile(name, content, 0o644)
		}
	}
	return err
}

// writeJSON indents, because the tool's diagnostics quote whole lines.
func (j *job) writeJSON(name string, value any) error {
	data, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return err
	}
	return j.module.WriteFile(name, data, 0o600)
}
