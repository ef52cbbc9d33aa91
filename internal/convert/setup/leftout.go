package setup

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// checkResult scans the repository with the proposed settings, and notes the
// directories with a backend that it leaves out and the dependency cycles.
func (d *draft) checkResult() error {
	proposed, err := settings.ParseRoot(repo.ConfigName, []byte(d.renderRoot()))
	if err != nil {
		return invalidResult(err)
	}
	cfg := repo.Config{Root: d.root.Name(), Settings: proposed, Proposed: maps.Clone(d.copied)}
	for dir, f := range d.directories {
		if d.copied[dir] == nil && !f.isEmpty() {
			cfg.Proposed[dir] = []byte(encodeYAML(f))
		}
	}
	maps.DeleteFunc(cfg.Proposed, func(dir string, _ []byte) bool { return d.exists(path.Join(dir, repo.DirectoryConfigName)) })
	found, err := cfg.Stacks("")
	if err != nil {
		return err
	}
	graph, err := stack.Build(found.Scanned)
	if err != nil {
		return err
	}
	if d.ignoreCircularReads(graph) {
		return d.checkResult()
	}

	d.result = found
	if len(proposed.Environments) == 0 {
		d.environments = d.proposeEnvironments(cfg, graph)
	}
	reasons, err := cfg.LeftOut(found, configurationDirs(os.DirFS(cfg.Root)))
	if err != nil {
		return err
	}
	for dir, reason := range reasons {
		d.leftOut.add("has a backend, but "+reason, dir)
	}
	for dir, reason := range cfg.HiddenUnits() {
		d.leftOut.add("is a Terragrunt unit, but "+reason, dir)
	}
	for _, dir := range found.Foreign {
		d.leftOut.add("has its own "+repo.ConfigName+"; run commands there with -C", dir)
	}
	for _, s := range found.Stacks {
		// A settings file that init leaves unchanged may lack the instance that another stack names.
		for _, ref := range graph.Dangling(s.Key) {
			d.review.add("names "+ref.Stack+", which is not a stack; correct that entry before planning", s.Key.String())
		}
	}
	for _, cycle := range graph.Ordered().CycleWarnings() {
		d.review.add(cycle, "the graph")
	}
	return nil
}

// configurationDirs lists the directories with configuration, including hidden ones.
func configurationDirs(files fs.FS) []string {
	dirs := map[string]bool{}
	_ = fs.WalkDir(files, ".", func(name string, e fs.DirEntry, err error) error {
		switch {
		case err != nil: // the scan reports unreadable directories
		case e.IsDir() && (scan.Generated(e.Name()) || e.Name() == "node_modules"):
			return fs.SkipDir
		case !e.IsDir() && tfconfig.IsConfiguration(e.Name()):
			dirs[path.Dir(name)] = true
		}
		return nil
	})
	return slices.Sorted(maps.Keys(dirs))
}
