package job

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/toolchain/selection"
)

// checkUploadedReads refuses a configuration that reads above its upload. fileset and
// fileexists would find nothing there, and the plan would destroy what depends on them.
func (j *job) checkUploadedReads() error {
	if j.Repository != nil || j.Request.Destroy {
		return nil
	}
	read, err := j.stack.Binder.ReadOutside(j.tree.Name(), j.edited...)
	if read != nil && slices.Contains(j.edited, read.Path) {
		return fmt.Errorf("%s reads %.200q, which a remote run edits to set the backend; put the cloud block in a file of its own that the configuration does not read",
			read.Position, read.Path)
	}
	if read != nil {
		return fmt.Errorf("%s reads %.200q, which is outside the upload, so give the stack's path from a directory that contains both: assize stack set %s --working-directory DIR",
			read.Position, read.Path, j.Stack)
	}
	if err != nil { // the tool reports invalid syntax, and may know syntax that the scanner does not
		j.printWarnings("cannot check that the files that the configuration reads are in the upload: " + err.Error())
	}
	return nil
}

// checkUploadedTool refuses a run whose tool differs from the settings in its upload. The
// server's settings select the tool, so that an upload cannot move a state to the other one.
func (j *job) checkUploadedTool() error {
	if j.Repository != nil {
		return nil
	}
	if err := j.refuseUploadedUnit(); err != nil {
		return err
	}
	tool, version, err := j.uploadedToolSettings()
	if err != nil {
		return err
	}
	if tool != "" && tool != j.Tool.Name {
		return fmt.Errorf("the uploaded settings say `tool: %s`, but the server selected %s; remove that setting, or run: assize stack set %s --tool %s --tool-version latest",
			tool, selection.Product(j.Tool.Name), j.Stack, tool)
	}
	choice, err := selection.Select(selection.Input{Tool: selection.Claim{Value: j.Tool.Name}, Version: selection.Claim{Value: version, Source: "tool_version"}})
	if err == nil && !choice.Candidates[0].Allows(j.Tool.Version) {
		return fmt.Errorf("the uploaded settings say `tool_version: %s`, but the server selected %s; remove that setting, or run: assize stack set %s --tool-version '%s'",
			version, j.Tool.Version, j.Stack, version)
	}
	return err
}

func (j *job) uploadedSettings() (repo.Config, error) {
	if _, absent := j.tree.Stat(repo.ConfigName); absent != nil { // the search would leave the upload
		return repo.Config{Root: j.tree.Name(), Settings: &settings.Root{}}, nil
	}
	return repo.Settings(j.tree.Name())
}

func (j *job) uploadedToolSettings() (tool, version string, err error) {
	config, err := j.uploadedSettings()
	if err != nil {
		return "", "", err
	}
	own, err := config.Directory(j.dir)
	if err != nil {
		return "", "", err
	}
	own = cmp.Or(own, &settings.Directory{})
	return cmp.Or(own.Tool.Value, config.Settings.Tool.Value), cmp.Or(own.ToolVersion.Value, config.Settings.ToolVersion.Value), nil
}
