package setup

import (
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/remote/toolchain/selection"
	"github.com/assize-iac/assize/internal/repo"
)

// detectTool returns the tool that the files of all stacks point to, or "" if they
// disagree or name none. A disagreement is left for review.
func (d *draft) detectTool() string {
	if d.sharedTool != "" {
		return d.sharedTool
	}
	dirs := d.allStackDirs()
	if len(dirs) == 0 { // converted settings describe the stacks
		dirs = slices.Sorted(maps.Keys(d.sources))
	}
	for _, dir := range slices.Sorted(maps.Keys(d.projects)) { // a project needs no backend block
		if !slices.Contains(dirs, dir) {
			dirs = append(dirs, dir)
		}
	}
	var unnamed []string
	byTool, unclear := map[string][]string{}, false
	for _, dir := range dirs {
		if own := d.directories[dir]; own != nil && own.Tool != "" {
			continue
		}
		if tool := d.unitTool(dir); tool != "" {
			byTool[tool] = append(byTool[tool], dir)
			continue
		}
		choice, err := selection.Select(selection.Input{Files: selection.FS(d.root.FS()), Dir: dir})
		if problem.Code(err) == api.Conflict {
			d.review.add(err.Error()+"; "+problem.Hint(err), dir)
			unclear = true
		} else if choice.Reason != "" {
			byTool[choice.Tool()] = append(byTool[choice.Tool()], dir)
		} else if d.projects[dir] != nil {
			unnamed = append(unnamed, dir)
		}
	}
	if shared := len(byTool) == 1 && !unclear; !shared || byTool["terraform"] == nil {
		for _, dir := range unnamed {
			d.review.add("no file names its tool, so it may run with OpenTofu; Atlantis's default is Terraform, which `tool: terraform` keeps", dir)
		}
	}
	if len(byTool) == 1 && !unclear {
		return slices.Collect(maps.Keys(byTool))[0]
	}
	for tool, dirs := range byTool {
		for _, dir := range dirs {
			if d.unitTool(dir) != "" {
				d.review.add("sets terraform_binary, which remote runs do not follow; set tool: "+tool+" in its "+repo.DirectoryConfigName, dir)
				continue
			}
			d.review.add("runs with "+selection.Product(tool)+", as its lock file or version file says; the repository uses both tools", dir)
		}
	}
	return ""
}
