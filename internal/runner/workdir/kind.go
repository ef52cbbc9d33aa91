package workdir

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unitrun"
	"github.com/assize-iac/assize/internal/spec"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// IsUnit reports whether the stack is a Terragrunt unit.
func (w *Dir) IsUnit() bool { return w.unitDir != "" }

// detectUnit reports whether the stack is a Terragrunt unit. The unit's directory need not have been generated yet.
func (w *Dir) detectUnit() bool {
	if !w.Settings.Terragrunt.Enabled || !terragrunt.IsUnit(os.DirFS(w.Root), filepath.ToSlash(filepath.Clean(w.Settings.Path))) {
		return false
	}
	w.unitDir = w.toolDir
	return true
}

// MakeUnitDir creates the directory of a Terragrunt unit that a stack file has not generated
// yet. It ignores errors, which the first use of the directory reports.
func (w *Dir) MakeUnitDir() {
	if w.IsUnit() {
		_ = os.MkdirAll(w.unitDir, 0o755)
	}
}

// InTerragruntDir reports whether the tool runs in Terragrunt's working directory.
func (w *Dir) InTerragruntDir() bool { return w.IsUnit() && w.toolDir != w.unitDir }

// CopyRoot returns the directory with Terragrunt's copy of the module source, or "" outside
// Terragrunt's cache. The directory's name depends on the checkout's path.
func (w *Dir) CopyRoot() string {
	if !w.InTerragruntDir() {
		return ""
	}
	return disk.RealPath(unitrun.CopyRoot(w.unitDir, w.toolDir))
}

// SpecName is the subdirectory of a stack's private directory that holds a specification's compiled
// configuration. The tool runs there (docs/reference/spec.md#working-directory).
const SpecName = "spec"

// ConfigName is the file of a configuration that Assize generates.
const ConfigName = "main.tf.json"

// Of returns the tool's working directory for the stack in dir.
func Of(dir string) string {
	if spec.In(dir) {
		return filepath.Join(dir, disk.PrivateName, SpecName)
	}
	return dir
}

// Specified reports whether the stack is a CUE specification instead of HCL.
func (w *Dir) Specified() bool { return w.specDir != "" }

// detectSpecification gives a CUE specification a separate working directory, because the tool cannot read CUE
// files. It rejects a directory with both CUE and Terraform files, because one kind would be silently ignored.
func (w *Dir) detectSpecification() error {
	if !spec.In(w.toolDir) {
		return nil
	}
	if names, err := w.ListFiles(".", tfconfig.IsConfiguration); err != nil || len(names) > 0 {
		return cmp.Or(err, error(problem.New(api.Conflict, "%s contains both a CUE specification and Terraform configuration: %s", w.Key(), strings.Join(names, ", ")).
			WithHint("move these files to another directory, or rename CUE package %s", spec.Package)))
	}
	w.specDir = w.toolDir
	// The override of the private directory is dropped, because the tool runs below the specification's own .assize.
	w.Private = ""
	w.toolDir = filepath.Join(w.specDir, disk.PrivateName, SpecName)
	return nil
}
