// Package setup proposes a first configuration for a repository, from its
// layout and from the files of other tools (docs/reference/init.md). It runs no program
// and never replaces a file.
package setup

import (
	"fmt"
	"math"
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/assize-iac/assize/internal/convert/setup/starter"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// StarterDir is where the starter pack is written. It is outside policy/,
// conftest's default, because a policy directory holds one language.
const StarterDir = "policy-starter"

// Options choose the optional parts of a proposal.
type Options struct {
	StarterPack bool
	AsPatch     bool // report on the settings as they would be after each file's Patch

	AtlantisRepos  string // path of the Atlantis server's repos.yaml; "" looks for one at the root
	AtlantisRepoID string // host/owner/name, which selects that file's entries
}

// A Proposal holds the files to create and the items that need manual review.
type Proposal struct {
	Files       []File   // assize.yaml first
	Uncovered   []string // providers in use for which the starter pack has no rules
	Unconverted []string // settings of other tools that the files do not carry
	LeftOut     []string // directories that may hold infrastructure and are not stacks
	Review      []string // assumptions, and gaps that the repository does not fill
	Accounts    []Account

	NoStacks       bool     // the proposed settings select no stack
	Stateless      []string // root modules that are not stacks, because they have neither a backend nor a lock file
	UnusedPolicies []string // folders with policies that the proposed settings do not name
}

// A File is one proposed file.
type File struct {
	Path   string // relative to the root, slash-separated
	Data   []byte
	Exists bool   // the file already exists, and is not overwritten
	Patch  string // a unified diff that adds the settings which the checkout lacks

	patched []byte // the file after Patch
}

// A draft is a proposal under construction.
type draft struct {
	*tree
	options       Options
	server        atlantisServer
	projectFiles  []*source
	modules       []string              // directories that are called as modules
	lockedModules []string              // modules that no stack calls, which their lock files would make stacks
	projects      map[string][]*project // those that become stacks, by directory
	usedWorkflows map[[2]string]bool    // by file and name
	stackDirs     []string              // the stack directories, without the Terragrunt units
	workspaces    []scan.Workspace
	candidates    map[string][]candidate // by scope
	directories   map[string]*directoryFile
	copied        map[string][]byte      // .assize.yaml converted from .stackorder.yaml, by directory
	configured    map[string]loadedStack // the stacks whose existing settings choose their states, by key
	rootKeys      *yaml.Node             // the mapping of assize.yaml
	include       []string
	exclude       []string
	policies      []policyEntry
	checks        []checkEntry
	instanceCalls []conftestCall // converted once all instances of their directory are known
	converted     []string
	unconverted   notes
	leftOut       notes
	review        notes
	environments  string      // the proposed environments setting, as YAML
	result        scan.Result // of the scan with the proposed settings

	terragrunt                terragruntKeys
	units                     map[string]stack.Stack // by directory; zero for one that cannot be read
	binaries                  map[string]string      // Terragrunt's terraform_binary setting, by directory
	unitInputs                map[string]bool        // files that any unit reads
	sharedTool, sharedVersion string                 // the tool and version that all stacks share
}

// Propose inspects the repository at root and proposes its configuration. It ignores existing Assize settings, except
// for those that select a stack's state.
func Propose(root string, o Options) (Proposal, error) {
	t, err := readTree(root)
	if err != nil {
		return Proposal{}, err
	}
	defer t.root.Close()
	d := &draft{tree: t, options: o, directories: map[string]*directoryFile{}, copied: map[string][]byte{}, usedWorkflows: map[[2]string]bool{},
		rootKeys: &yaml.Node{Kind: yaml.MappingNode}}
	steps := []func() error{d.convertStackorder, d.convertConftest}
	if t.exists(repo.StackorderFile) {
		d.noteSupersededSources()
	} else {
		steps = append(steps, d.discoverStacks, d.inferSettings, d.readSources, d.convertProjects)
	}
	for _, step := range append(steps, d.findConfigured, d.checkResult) {
		if err := step(); err != nil {
			return Proposal{}, err
		}
	}
	var pack []File
	var providers []string
	if o.StarterPack {
		providers = d.listProviders()
		d.policies = append(d.policies, policyEntry{Path: StarterDir})
		for name, data := range starter.Files(providers) {
			pack = append(pack, File{Path: path.Join(StarterDir, name), Data: data})
		}
	}
	files, err := d.renderFiles()
	if err != nil {
		return Proposal{}, err
	}
	files = append(files, pack...)
	for i := range files {
		f := &files[i]
		if f.Exists = t.exists(f.Path); !f.Exists || path.Dir(f.Path) != StarterDir {
			f.Patch, f.patched = d.diffFile(*f)
		}
	}
	if err := d.withholdStateChanges(files); err != nil {
		return Proposal{}, err
	}

	accounts, err := d.accountForProjects(files)
	if err != nil {
		return Proposal{}, err
	}
	return Proposal{Files: files, Accounts: accounts, Unconverted: d.unconverted.formatLines(math.MaxInt), LeftOut: d.leftOut.formatLines(math.MaxInt), Review: d.review.formatLines(5),
		Uncovered: starter.Uncovered(providers), NoStacks: len(d.result.Stacks)+len(d.result.Broken) == 0, Stateless: d.result.Stateless, UnusedPolicies: d.findUnusedPolicies()}, nil
}

// discoverStacks finds the stack directories with the default settings, and the Terragrunt units.
func (d *draft) discoverStacks() error {
	defaults, err := settings.ParseRoot(repo.ConfigName, nil)
	if err != nil {
		return err
	}
	defaults.Terragrunt.Enabled.Value = slices.ContainsFunc(d.files, scan.IsTerragrunt)
	found, err := d.scanWithoutModules(repo.Config{Root: d.root.Name(), Settings: defaults})
	if err != nil {
		return err
	}
	d.addUnits(&found)
	d.workspaces = found.Workspaces
	for _, m := range found.Modules {
		d.modules = append(d.modules, m.Path)
	}
	for _, s := range found.Stacks {
		d.stackDirs = append(d.stackDirs, s.Key.Path)
	}
	for _, dir := range found.Broken {
		if slices.ContainsFunc(strings.Split(dir, "/"), isSampleDir) {
			d.exclude = append(d.exclude, settings.QuoteGlob(dir))
			d.review.add("excluded, because it does not parse and looks like a template or example", dir)
			continue
		}
		d.stackDirs = append(d.stackDirs, dir)
		d.review.add("cannot be read; `assize stacks` shows why. Fix it or add it to stacks.exclude", dir)
	}
	slices.Sort(d.stackDirs)
	d.stackDirs = slices.Compact(d.stackDirs)
	return nil
}

func isSampleDir(name string) bool {
	return slices.Contains([]string{"template", "example", "fixture", "testdata", "skeleton"}, strings.TrimSuffix(strings.Trim(name, "_"), "s"))
}

// notes groups subjects (directories, files, keys) by the message about them.
type notes map[string][]string

func (n *notes) add(message, subject string) {
	if *n == nil {
		*n = notes{}
	}
	(*n)[message] = append((*n)[message], subject)
}

// formatLines returns one line per message, naming at most limit subjects.
func (n notes) formatLines(limit int) []string {
	var lines []string
	for message, subjects := range n {
		subjects = slices.Compact(slices.Sorted(slices.Values(subjects)))
		list := strings.Join(subjects[:min(limit, len(subjects))], ", ")
		if len(subjects) > limit {
			list += fmt.Sprintf(" and %d more", len(subjects)-limit)
		}
		lines = append(lines, list+": "+message)
	}
	slices.Sort(lines)
	return lines
}
