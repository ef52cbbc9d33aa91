package setup

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
)

// detectTool returns the tool that the files of all stacks point to, or "" if they
// disagree or name none. A disagreement is left for review.
func (d *draft) detectTool() string {
	if d.sharedTool != "" {
		return d.sharedTool
	}
	dirs := d.allStackDirs()
	// No stack was detected, so converted settings define the stacks. Examine every directory that has code.
	if len(dirs) == 0 {
		dirs = slices.Sorted(maps.Keys(d.sources))
	}
	// Add the converted projects, which the scan may miss because they need no backend block.
	for _, dir := range slices.Sorted(maps.Keys(d.projects)) {
		if !slices.Contains(dirs, dir) {
			dirs = append(dirs, dir)
		}
	}
	var unnamed []string
	reasons := map[string]string{} // by directory, the file that names its tool
	byTool, unclear := map[string][]string{}, false
	for _, dir := range dirs {
		if own := d.directories[dir]; own != nil && own.Tool != "" || d.isExcluded(dir) {
			continue
		}
		if tool := d.unitTool(dir); tool != "" {
			byTool[tool] = append(byTool[tool], dir)
			continue
		}
		choice, err := selection.Select(selection.Input{Files: selection.FS(d.root.FS()), Dir: dir})
		if problem.Code(err) == api.Conflict {
			d.review.add(problem.Line(err), dir)
			unclear = true
		} else if choice.Reason != "" {
			byTool[choice.Tool()] = append(byTool[choice.Tool()], dir)
			reasons[dir] = choice.Reason
		} else if d.projects[dir] != nil {
			unnamed = append(unnamed, dir)
		}
	}
	if shared := len(byTool) == 1 && !unclear; !shared || byTool["terraform"] == nil {
		for _, dir := range unnamed {
			d.review.add("no file names its tool, so it may run with OpenTofu; "+d.projects[dir][0].source.product+"'s default is Terraform, which `tool: terraform` keeps", dir)
		}
	}
	if len(byTool) == 1 && !unclear {
		return slices.Collect(maps.Keys(byTool))[0]
	}
	for _, dir := range dirs {
		if tool := d.unitTool(dir); slices.Contains(byTool[tool], dir) {
			d.review.add("sets terraform_binary, which remote runs do not follow; set tool: "+tool+" in its "+repo.DirectoryConfigName, dir)
		}
	}
	if len(byTool) > 1 {
		d.noteOtherTool(byTool, reasons)
	}
	return ""
}

// noteOtherTool lists the stacks whose files name another tool than those of most stacks. Such a file is often left from
// before a migration, so the note gives the evidence and draws no conclusion about the repository.
func (d *draft) noteOtherTool(byTool map[string][]string, reasons map[string]string) {
	usual, other := selection.Tofu, selection.Terraform
	if len(byTool[other]) > len(byTool[usual]) {
		usual, other = other, usual
	}
	for _, dir := range byTool[other] {
		if d.unitTool(dir) == "" {
			d.review.add(fmt.Sprintf("runs with %s because of %s, but other stacks name %s; if all use that, set `tool: %s` in %s",
				selection.Product(other), path.Base(reasons[dir]), selection.Product(usual), usual, repo.ConfigName), dir)
		}
	}
}

// toolCall matches a plan or an apply anywhere in a script.
var toolCall = lazy.Regexp(`(?m)(?:^|[\s;&|(/])(terraform|tofu)(?:[\d.]*|\$\{?ATLANTIS_TERRAFORM_VERSION\}?) +(?:-chdir=\S+ +)?(?:plan|apply)\b`)

// findCommandTool records the tool with which a project's run steps plan or apply.
func (d *draft) findCommandTool(p *project, stages map[string]stage) {
	pinned, _ := p.pinnedTool()
	for _, s := range slices.Concat(stages["plan"].Steps, stages["apply"].Steps) {
		for _, m := range toolCall().FindAllStringSubmatch(s.options.Command, -1) {
			if p.commandTool == "" {
				p.commandTool = m[1]
			}
			if m[1] != p.commandTool || pinned != "" && m[1] != pinned {
				d.review.add("its run steps and settings name both tools; it runs with "+p.commandTool+", as its first such step does", p.key)
			}
		}
	}
}

// pinnedTool returns the tool and version that the project's settings or run steps name.
func (p *project) pinnedTool() (name, version string) {
	if p.commandTool != "" && p.commandTool != p.tool {
		return p.commandTool, ""
	}
	return p.tool, strings.TrimPrefix(p.version, "v")
}

// hoistTool moves the tool to assize.yaml if every stack has the same one.
func (d *draft) hoistTool() {
	dirs := slices.Concat(d.allStackDirs(), d.include)
	var tool, version string
	for i, dir := range dirs {
		f := d.directories[dir]
		if f == nil || i > 0 && (f.Tool != tool || f.ToolVersion != version) {
			return
		}
		tool, version = f.Tool, f.ToolVersion
	}

	d.sharedTool, d.sharedVersion = tool, version
	for _, dir := range dirs {
		d.directories[dir].Tool, d.directories[dir].ToolVersion = "", ""
	}
}
