package job

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
)

// checkUploadedReads refuses an uploaded configuration that reads files outside the upload. fileset and fileexists would
// not find those files, and the plan would destroy the resources that depend on them.
func (ph *planPhase) checkUploadedReads() error {
	if ph.Repository != nil || ph.Request.Destroy {
		return nil
	}
	read, err := ph.stack.Binder.ReadOutside(ph.tree.Name(), ph.edited...)
	if read != nil && slices.Contains(ph.edited, read.Path) {
		return fmt.Errorf("%s reads %.200q, which a remote run edits to set the backend; put the cloud block in a file of its own that the configuration does not read",
			read.Position, read.Path)
	}
	if read != nil {
		return fmt.Errorf("%s reads %.200q, which is outside the upload, so give the stack's path from a directory that contains both: assize stack set %s --working-directory DIR",
			read.Position, read.Path, ph.Stack)
	}
	// Only warn if Assize cannot scan the configuration. The tool reports invalid syntax itself, and may accept syntax
	// that Assize does not know.
	if err != nil {
		ph.printWarnings("cannot check that the files that the configuration reads are in the upload: " + err.Error())
	}
	return nil
}

// checkUploadedTool refuses a run whose tool or version differs from the settings in the uploaded configuration. Only the
// server's settings select the tool, so that an upload cannot switch a state between OpenTofu and Terraform.
func (ph *planPhase) checkUploadedTool() error {
	if ph.Repository != nil {
		return nil
	}
	if err := ph.refuseUploadedUnit(); err != nil {
		return err
	}
	tool, version, err := ph.uploadedToolSettings()
	if err != nil {
		return err
	}
	if tool != "" && tool != ph.Tool.Name {
		return fmt.Errorf("the uploaded settings say `tool: %s`, but the server selected %s; remove that setting, or run: assize stack set %s --tool %s --tool-version latest",
			tool, selection.Product(ph.Tool.Name), ph.Stack, tool)
	}
	choice, err := selection.Select(selection.Input{Tool: selection.Claim{Value: ph.Tool.Name}, Version: selection.Claim{Value: version, Source: "tool_version"}})
	if err == nil && !choice.Candidates[0].Allows(ph.Tool.Version) {
		return fmt.Errorf("the uploaded settings say `tool_version: %s`, but the server selected %s; remove that setting, or run: assize stack set %s --tool-version '%s'",
			version, ph.Tool.Version, ph.Stack, version)
	}
	return err
}

func (w *workspace) uploadedSettings() (repo.Config, error) {
	// Use the default settings if the upload has no settings file, because repo.Settings would then search outside the
	// upload.
	if _, absent := w.tree.Stat(repo.ConfigName); absent != nil {
		return repo.Config{Root: w.tree.Name(), Settings: &settings.Root{}}, nil
	}
	return repo.Settings(w.tree.Name())
}

func (ph *planPhase) uploadedToolSettings() (tool, version string, err error) {
	config, err := ph.uploadedSettings()
	if err != nil {
		return "", "", err
	}
	own, err := config.Directory(ph.dir)
	if err != nil {
		return "", "", err
	}
	own = cmp.Or(own, &settings.Directory{})
	return cmp.Or(own.Tool.Value, config.Settings.Tool.Value), cmp.Or(own.ToolVersion.Value, config.Settings.ToolVersion.Value), nil
}
