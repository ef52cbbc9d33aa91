package setup

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/lazy"
)

var (
	// sourceName matches names such as digger.yml, .atlantis.yaml and atlantis-prod.yaml.
	sourceName = lazy.Regexp(`(?i)(?:^|/)(?:(?:[^/]*[-_.])?(atlantis|digger)(?:[-_.][^/]*)?|\.(terrateam)/config)\.ya?ml$`)
	serverName = lazy.Regexp(`(?i)(^|/)(repos|repos?[-_]config|server|server[-_](side[-_])?(config|repos?)|.*atlantis.*)\.ya?ml$`)
	// serverRequirement recognises an Atlantis server configuration by its *_requirements keys, when the file does not
	// parse, as with a template.
	serverRequirement = lazy.Regexp(`(?m)^[^#\n]*\b(plan|apply|import)_requirements"? *:`)
)

// findSources returns the files that are named like a tool's configuration, and those that hold
// an Atlantis server's. The usual names come first, then those nearest to the root.
func (d *draft) findSources() (sources []*source, servers []string) {
	var names []string
	_ = fs.WalkDir(os.DirFS(d.root.Name()), ".", func(name string, e fs.DirEntry, err error) error {
		switch {
		case err != nil || name == "." || slices.Contains(repo.ProjectFiles(), name): // the scan reports unreadable directories
		case !e.IsDir():
			if sourceName().MatchString(name) || serverName().MatchString(name) {
				names = append(names, name)
			}
		case scan.Generated(e.Name()) || e.Name() == ".git" || e.Name() == "node_modules" || name == ".github/workflows" || d.exists(path.Join(name, repo.ConfigName)):
			return fs.SkipDir
		}
		return nil
	})
	slices.SortStableFunc(names, func(a, b string) int { return strings.Count(a, "/") - strings.Count(b, "/") })
	usual := slices.DeleteFunc(repo.ProjectFiles(), func(name string) bool { return !d.exists(name) })

	for _, name := range append(usual, names...) {
		if d.isServerFile(name) {
			servers = append(servers, name)
		} else if m := sourceName().FindStringSubmatch(name); m != nil {
			product := map[string]string{"atlantis": atlantis, "digger": digger, "terrateam": terrateam}[strings.ToLower(m[1]+m[2])]
			sources = append(sources, &source{product: product, file: name, base: path.Dir(name)})
		} else if data, _ := d.readFile(name); serverRequirement().Match(data) {
			d.unconverted.add("has Atlantis requirements, but is not a readable server file; to convert them, pass a valid copy with --atlantis-repos FILE", name)
		}
	}
	return sources, servers
}

// readSources reads every file that describes projects of this repository, and names the others.
func (d *draft) readSources() error {
	sources, servers := d.findSources()
	sources = slices.DeleteFunc(sources, func(s *source) bool {
		reason := d.explainUnused(s)
		if reason != "" {
			d.leftOut.add("is not read, because "+reason, s.file)
		}
		return reason != ""
	})
	isAtlantis := func(s *source) bool { return s.product == atlantis }
	if err := d.chooseAtlantisServer(servers, len(sources) == 0 || slices.ContainsFunc(sources, isAtlantis)); err != nil {
		return err
	}

	readers := map[string]func(*source) error{atlantis: d.readAtlantis, digger: d.readDigger, terrateam: d.readTerrateam}
	for _, s := range sources {
		switch err := readers[s.product](s); {
		case err == nil:
			d.converted = append(d.converted, s.file)
		case slices.Contains(repo.ProjectFiles(), s.file):
			return err
		default:
			d.keepRequirements(s, err)
		}
	}

	if d.server.file != "" && !slices.ContainsFunc(sources, isAtlantis) {
		s := &source{product: atlantis, file: d.server.file, base: "."}
		d.addAtlantisProjects(s, atlantisConfig{})
		sources = append(sources, s)
	}
	d.noteUnusedWorkflows(d.server.workflows, d.server.file)
	d.projectFiles = sources
	return nil
}

// projectKey matches the keys that distinguish an Atlantis or Digger configuration from a manifest that deploys that
// tool. It also works on a file that does not parse.
var projectKey = lazy.Regexp(`(?m)^\x{feff}?(\{?"?(projects|generate_projects|workflows|autodiscover|automerge)| *"projects)"? *:`)

// explainUnused returns why a file does not describe this repository, or "".
func (d *draft) explainUnused(s *source) string {
	data, err := d.readFile(s.file)
	switch {
	case slices.Contains(repo.ProjectFiles(), s.file):
	case err == nil && s.product != terrateam && !projectKey().Match(data):
		return "it has no " + s.product + " projects or workflows"
	case isSampleFile(s.file):
		return "it looks like a template or example; if it is in use, copy it to the root"
	}
	return ""
}

func isSampleFile(name string) bool {
	return slices.ContainsFunc(strings.FieldsFunc(name, func(r rune) bool { return r == '/' || r == '.' }), isSampleDir)
}

// chooseBase decides whether the directories of a file start beside it or at the root. Both occur:
// a tool can be given the file's path, or be run in its directory.
func (d *draft) chooseBase(s *source, patterns []string) {
	if s.base == "." {
		return
	}

	dirs := d.codeDirs()
	count := func(base string) (n int) {
		for _, pattern := range orList(patterns, []string{"."}) {
			if slices.ContainsFunc(dirs, func(dir string) bool { return matchesGlob(path.Join(settings.QuoteGlob(base), pattern, "**"), dir) }) {
				n++
			}
		}
		return n
	}
	if count(".") > count(s.base) {
		s.base = "."
	}
	d.review.add("is not at the root; its directories are read as starting at "+s.base+"/", s.file)
}

// codeDirs returns the units and the directories with configuration, sorted.
func (d *draft) codeDirs() []string {
	dirs := slices.AppendSeq(slices.Collect(maps.Keys(d.sources)), maps.Keys(d.units))
	return slices.Compact(slices.Sorted(slices.Values(dirs)))
}

// rootModuleDirs returns the directories in base that a tool's discovery finds, without child modules.
func (d *draft) rootModuleDirs(base string) []string {
	return slices.DeleteFunc(d.codeDirs(), func(dir string) bool {
		isModule := slices.Contains(d.modules, dir) || slices.Contains(strings.Split(dir, "/"), "modules")
		return !isWithin(base, dir) || isModule && !d.isStack(dir)
	})
}

func (d *draft) isStack(dir string) bool { return d.isUnit(dir) || slices.Contains(d.stackDirs, dir) }

func isWithin(base, dir string) bool { return base == "." || strings.HasPrefix(dir+"/", base+"/") }

func matchesGlob(glob, name string) bool {
	ok, _ := doublestar.Match(glob, name)
	return ok
}

func (d *draft) noteSupersededSources() {
	sources, names := d.findSources()
	for _, s := range sources {
		names = append(names, s.file)
	}
	for _, name := range append(names, d.options.AtlantisRepos) {
		if name != "" {
			d.unconverted.add("stackorder.yaml describes the stacks and takes precedence", name)
		}
	}
}
