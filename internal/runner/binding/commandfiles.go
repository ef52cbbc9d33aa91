package binding

import (
	"encoding/json"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/runner/disk"
)

// isCommandInput reports whether a file that a local command names, as in local-exec, is an input of that command. Commands
// also name their output files, which another stack's apply may change. A file that Git tracks always counts as an input.
func (bd *Binder) isCommandInput(in scan.FileInput, started time.Time, outputs func() map[string]bool) bool {
	if !disk.IsInside(bd.work.CheckoutRoot(), in.Path) || disk.IsWorkingFile(filepath.Dir(in.Path), filepath.Base(in.Path)) {
		return false
	}
	if isReadByCommand(in, started, outputs) {
		return true
	}
	tracked, _ := disk.GitFiles(filepath.Dir(in.Path), "--cached")
	return slices.Contains(tracked, filepath.Base(in.Path))
}

func isReadByCommand(in scan.FileInput, started time.Time, outputs func() map[string]bool) bool {
	if disk.ModifiedSince(in.Path, started) {
		return false
	}
	if in.Script {
		return true
	}
	return in.Use == scan.UseRead && filepath.Ext(in.Path) != ".log" && !outputs()[disk.RealPath(in.Path)]
}

// BindRemoteFiles adds to b the files that a Terragrunt unit's hooks could write again for a
// remote apply: the files that local commands read, and the files that the module reads in
// Terragrunt's cache. pausedAt is when Terragrunt called the tool.
func (bd *Binder) BindRemoteFiles(b *api.Binding, pausedAt time.Time) error {
	workspace, err := bd.work.Session().Workspace()
	if err != nil {
		return err
	}
	m := bd.work.Module()
	inputs, dirs, err := bd.ScanInputs(workspace, m.WithDefaults(m.Resolve(bd.work.Tool().Variables(), bd.work.Session().Variables())))
	if dirs == nil { // only an unreadable module list is fatal; after a scan error, the inputs that were found still count
		return err
	}
	// findOutputFiles is called without a plan, because no resource has written a file in the remote run's sandbox yet.
	outputs := sync.OnceValue(func() map[string]bool { return bd.findOutputFiles(nil, inputs) })
	for _, in := range inputs {
		namesOneFile := !in.Guessed && in.Pattern == ""
		switch {
		case !namesOneFile || !disk.Exists(in.Path) || disk.IsWorkingFile(filepath.Dir(in.Path), filepath.Base(in.Path)):
		// a file of a downloaded module needs no digest, because modules are stored with the plan
		case disk.IsInside(bd.work.Session().DataDir(), in.Path):
		case in.Mentioned && disk.IsInside(bd.work.Root, in.Path) && isReadByCommand(in, pausedAt, outputs),
			!in.Mentioned && disk.IsInside(bd.work.CopyRoot(), in.Path) && !disk.ModifiedSince(in.Path, pausedAt):
			b.Reads = append(b.Reads, api.FileRead{Path: bd.portablePath(in.Path)})
		}
	}
	b.Inputs, err = bd.HashFiles(*b)
	return err
}

// RestoreBoundFiles calls restore, which brings back the files that the plan command wrote, and updates their
// digests in b. That is needed because [Binder.BindRemoteFiles] hashed the files before the tool planned.
func (bd *Binder) RestoreBoundFiles(b api.Binding, restore func() error) error {
	before, err := bd.HashFiles(b)
	if err != nil {
		return err
	}
	if err := restore(); err != nil {
		return err
	}
	after, err := bd.HashFiles(b)
	if err != nil {
		return err
	}
	for name := range b.Inputs {
		if after[name] != before[name] {
			b.Inputs[name] = after[name]
		}
	}
	maps.DeleteFunc(b.Inputs, func(_, digest string) bool { return digest == "" })
	return nil
}

// findOutputFiles returns the real paths of the files that a plan's commands and resources write.
func (bd *Binder) findOutputFiles(document []byte, inputs []scan.FileInput) map[string]bool {
	outputs := map[string]bool{}
	for _, in := range inputs {
		if in.Use == scan.UseOverwrite {
			outputs[disk.RealPath(in.Path)] = true
		}
	}
	var p struct {
		Changes []struct {
			Mode, Type string
			Change     struct {
				After struct {
					Filename   string
					OutputPath string `json:"output_path"`
				}
			}
		} `json:"resource_changes"`
	}
	_ = json.Unmarshal(document, &p) // Unmarshal skips attributes of the same name that have another type
	for _, c := range p.Changes {
		switch after := c.Change.After; {
		case c.Mode != "managed":
		case c.Type == "local_file", c.Type == "local_sensitive_file":
			outputs[disk.RealPath(bd.work.ResolvePath(after.Filename))] = true
		case c.Type == "archive_file":
			outputs[disk.RealPath(bd.work.ResolvePath(after.OutputPath))] = true
		}
	}
	return outputs
}
