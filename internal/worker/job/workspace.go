package job

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unitmarks"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// Paths in the working directory of OpenTofu or Terraform.
const (
	dataDir     = ".terraform"
	modulesDir  = dataDir + "/modules"
	backendFile = dataDir + "/terraform.tfstate"
	lockFile    = ".terraform.lock.hcl"
	erroredFile = "errored.tfstate"
)

// Subdirectories of the runner's own working directory.
const (
	configDir   = "config"
	checkoutDir = "checkout" // holds a Terragrunt unit's repository; see [stackWorkspace.nameTree]
	privateDir  = "private"
)

const platform = runtime.GOOS + "_" + runtime.GOARCH

type object = map[string]any

// A workspace is the directory in which a phase works, with the tool and its environment.
// The plan, policy, check and apply phases each have a workspace.
type workspace struct {
	*job
	tree   *os.Root // the root directory of the run's configuration
	module *os.Root // the tool's working directory
	dir    string   // the tool's working directory, relative to the configuration's root

	verified  map[string]string // the digests of the providers that need not be hashed again, by directory
	planKey   string            // the key of an encrypted plan file; see [planPhase.encryptPlan]
	sensitive unitmarks.Uses    // where a unit's module uses the sensitive outputs of its dependencies
}

// newWorkspace returns an empty workspace, and makes the job's diagnostics name files by their path in that workspace.
func newWorkspace(j *job) *workspace {
	w := &workspace{job: j, verified: map[string]string{}}
	j.stack.Console.Recorder.Locate = w.locateFile
	return w
}

// A stackWorkspace is a workspace in which the stack's own code runs, with its settings, credentials
// and state. Only the plan and apply phases need it.
type stackWorkspace struct {
	*workspace
	settings  settings.Effective // the stack's settings in assize.yaml; zero for an upload
	edited    []string           // the files in module that were edited to replace the backend
	committed committedData
	local     localState

	// original and moduleDirs are the configuration's files and module directories as they were before any user code
	// ran; see [stackWorkspace.listOriginal].
	original   map[string]fileVersion
	moduleDirs map[string]bool
}

func newStackWorkspace(j *job) *stackWorkspace { return &stackWorkspace{workspace: newWorkspace(j)} }

// prepareWorkspace creates the empty configuration directory, sets up the tool's environment, and calls populate to fill
// the directory. Meanwhile it verifies the tool's binary against the run's digest.
func (w *workspace) prepareWorkspace(populate func() error) (err error) {
	defer w.stack.Console.Stopwatch.Start(diagnostic.Download)()
	if w.Phase == run.PhasePlan || w.Phase == run.PhaseApply {
		product := map[string]string{"tofu": "OpenTofu", "terraform": "Terraform"}[w.Tool.Name]
		fmt.Fprintf(w.log, "%s v%s\non %s\nInitializing plugins and modules...\n", product, w.Tool.Version, platform)
		w.explainTool()
	}
	tool := tofu.Tool{Name: w.Tool.Name, Path: w.boot.Tool, Digests: &tofu.Digests{Stamp: w.boot.ToolStamp}}
	verified := make(chan error, 1)
	go func() {
		digest, err := tool.Digest()
		if err == nil && digest != w.Tool.Digest {
			err = fmt.Errorf("the %s binary does not match the run's pinned digest; start a new run", tool.Name)
		}
		verified <- err
	}()
	w.stack.Tool.Pin(tool, w.Tool.Version)
	w.stack.Work.MoveTo(filepath.Join(w.work, configDir))
	w.stack.Console.Terse = true
	if err := os.Mkdir(w.stack.Work.ToolDir(), 0o755); err != nil {
		return err
	}
	if err := os.MkdirAll(string(w.hostCache()), 0o700); err != nil {
		return err
	}
	if w.tree, err = os.OpenRoot(w.stack.Work.ToolDir()); err != nil {
		return err
	}
	w.module = w.tree
	if err := w.setEnvironment(); err != nil {
		return err
	}
	return cmp.Or(populate(), <-verified)
}

// privatePath returns a path among the runner's own files. These files are kept outside the configuration, so that fileset
// and archive_file do not find them.
func (j *job) privatePath(name ...string) string {
	return filepath.Join(append([]string{j.work, privateDir}, name...)...)
}

func (w *workspace) planFile() string { return w.privatePath("run.tfplan") }

// installConfiguration extracts the run's configuration. An uploaded configuration is edited to keep its state in the
// run's stack on the server.
func (w *stackWorkspace) installConfiguration(ctx context.Context) (err error) {
	if err := w.extractArchive(run.FileConfiguration, w.tree, nil); err != nil {
		return err
	}
	w.dir = path.Clean(strings.Trim(w.Directory, "/"))
	// An uploaded data directory is discarded, because its modules need not match their sources.
	stale := []string{dataDir, erroredFile}
	if w.Repository == nil {
		// Also discard uploaded local state files, because init would try to migrate them to the run's backend.
		stale = append(stale, "terraform.tfstate", "terraform.tfstate.d")
	} else if err := w.openRepository(); err != nil {
		return err
	}
	if w.module, err = w.tree.OpenRoot(w.dir); err != nil {
		return fmt.Errorf("the configuration has no directory %q; correct the stack's working directory", w.dir)
	}
	w.stack.Work.MoveTo(filepath.Join(w.tree.Name(), w.dir))
	w.committed = w.readCommittedData()
	for _, name := range stale {
		if err := w.module.RemoveAll(name); err != nil {
			return err
		}
	}
	if err := w.installCredentials(ctx); err != nil {
		return err
	}
	mkdirErr := w.module.Mkdir(dataDir, 0o755)
	setErr := w.setOptions()
	if err := cmp.Or(mkdirErr, setErr); err != nil || w.Repository != nil {
		return err
	}
	if err := w.replaceBackend(); err != nil {
		return err
	}
	return w.allowCloudRemoteState()
}

// allowCloudRemoteState selects the run's workspace with the file .terraform/environment instead of TF_WORKSPACE, if
// the configuration may have a terraform_remote_state with backend = "cloud". That backend would reject the variable.
func (w *stackWorkspace) allowCloudRemoteState() error {
	text := rootmodule.ReadClearText(w.stack.Work.ToolDir(), w.Tool.Name)
	if !slices.Contains(text.Literals, "terraform_remote_state") || !slices.Contains(text.Literals, "cloud") {
		return nil
	}
	w.stack.Env.Unset("TF_WORKSPACE")
	return w.module.WriteFile(path.Join(dataDir, "environment"), []byte(w.Stack), 0o644)
}

// replaceBackend edits an uploaded configuration so that it keeps its state in the run's stack on the server. The server's
// host name comes from the environment and stays out of the plan, because another replica may apply the plan.
func (w *stackWorkspace) replaceBackend() error {
	// Open the directory through the configuration's root, because a file in it may be a symbolic link into another
	// directory.
	dir, err := fs.Sub(w.tree.FS(), w.dir)
	if err != nil {
		return err
	}
	files, err := rootmodule.UseCloud(dir, w.Tool.Name, w.Organisation, w.Stack)
	if err == nil && len(files) == 0 {
		// Refuse a directory without configuration files. With only the added backend, the tool would plan to destroy
		// everything.
		if !w.Request.Destroy {
			return fmt.Errorf("directory %q has no configuration files for %s; check the upload and the stack's working directory", w.dir, w.Tool.Name)
		}
		if err := w.module.WriteFile("main.tf", nil, 0o600); err != nil {
			return err
		}
		return w.replaceBackend()
	}
	for name, content := range files {
		w.edited = append(w.edited, name)
		if err == nil {
			err = w.module.Remove(name)
		}
		if err == nil {
			err = w.module.WriteFile(name, content, 0o644)
		}
	}
	return err
}

// writeJSON writes a JSON file in the tool's working directory. The JSON is indented, because the
// tool's diagnostics quote whole lines.
func (w *workspace) writeJSON(name string, value any) error {
	data, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return err
	}
	return w.module.WriteFile(name, data, 0o600)
}
