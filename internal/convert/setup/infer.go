package setup

import (
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// An inference derives one directory's settings from the files around it.
type inference struct {
	*scan.Layout
	dir      string
	file     *directoryFile
	required map[string]bool // variables without a default or an automatically loaded value
	backends []match
	vars     []match
}

// inferSettings proposes instances, backend files and var files for every stack directory.
func (d *draft) inferSettings() error {
	d.findCandidates()
	managed := d.managedWorkspaces()
	below := map[string]map[string]bool{}
	for _, dir := range d.stackDirs {
		for _, scope := range ancestorDirs(dir)[1:] {
			if below[scope] == nil {
				below[scope] = map[string]bool{}
			}
			for segment := range strings.SplitSeq(relativePath(scope, dir), "/") {
				below[scope][segment] = true
			}
		}
	}
	automatic := map[string][]string{}
	for _, name := range d.files {
		if d.autoLoaded(name) {
			data, _ := d.readFile(name) // the scan reports unreadable var files
			names, _ := scan.AssignedNames(name, data)
			automatic[path.Dir(name)] = append(automatic[path.Dir(name)], names...)
		}
	}
	for _, dir := range d.stackDirs {
		in := inference{Layout: d.readLayout(dir), dir: dir, file: &directoryFile{source: "the repository's layout"}}
		in.required = maps.Clone(in.Variables)
		for _, name := range automatic[dir] {
			delete(in.required, name)
		}
		in.chooseFiles(d.findMatches(dir, below))
		in.addStacks(managed[dir])
		d.directories[dir] = in.file
	}
	return nil
}

// managedWorkspaces returns the HCP Terraform workspaces that the repository
// creates for its own directories.
func (d *draft) managedWorkspaces() map[string][]scan.ManagedWorkspace {
	var all []scan.ManagedWorkspace
	for _, dir := range d.stackDirs {
		all = append(all, d.readLayout(dir).Managed...)
	}
	// Add the scan's workspaces last: the scan evaluates expressions in their settings, but does not read their
	// triggers.
	for _, w := range d.workspaces {
		all = append(all, scan.ManagedWorkspace{Name: w.Name, Directory: w.Directory})
	}
	managed := map[string][]scan.ManagedWorkspace{}
	for _, w := range all {
		target := path.Join(".", w.Directory)
		if w.Name == "" || slices.ContainsFunc(managed[target], func(other scan.ManagedWorkspace) bool { return other.Name == w.Name }) {
			continue
		}
		managed[target] = append(managed[target], w)
		if d.sources[target] != nil && d.readLayout(target).Backend == "" {
			d.review.add("runs in HCP Terraform but has no cloud block; add one, or local runs will not find its state", target)
		}
	}
	return managed
}

// chooseFiles selects, among matches, the backend files and var files that the directory's configuration can use.
func (in *inference) chooseFiles(matches []match) {
	for _, m := range matches {
		if m.backend && in.Backend != "" && in.Backend != "cloud" && (m.specific || in.completedBy(m)) {
			in.backends = append(in.backends, m)
		}
		declared := slices.ContainsFunc(m.names, func(name string) bool { _, ok := in.Variables[name]; return ok })
		if m.vars && (in.needsFile(m) || !m.backend && (declared || m.specific)) {
			in.vars = append(in.vars, m)
		}
	}
}

// completedBy reports whether a shared backend file adds a missing setting. It is false for a file that names a single
// state, because every stack would write to that state.
func (in *inference) completedBy(m match) bool {
	single := slices.ContainsFunc(m.names, func(name string) bool {
		return slices.Contains([]string{"key", "prefix", "path", "address", "secret_suffix", "workspaces.name"}, name)
	})
	return !single && len(missingSettings(in.Layout, m.names)) < len(missingSettings(in.Layout, nil))
}

func (in *inference) needsFile(m match) bool {
	return slices.ContainsFunc(m.names, func(name string) bool { return in.required[name] })
}

func missingSettings(l *scan.Layout, given []string) []string {
	return slices.DeleteFunc(stateSettings(l.Backend), func(name string) bool {
		return slices.Contains(l.BackendSettings, name) || slices.Contains(given, name)
	})
}

// isAlternative reports whether a var file is one of several to choose from
// (dev, prod) rather than one to combine with others (account, region).
func (in *inference) isAlternative(m match) bool {
	if m.label == "" {
		return false
	}
	return m.perEnv || envName().MatchString(m.label) || slices.ContainsFunc(in.vars, func(other match) bool {
		siblings := path.Dir(other.path) == path.Dir(m.path) || path.Base(other.path) == path.Base(m.path)
		return siblings && other.label != "" && other.label != m.label && !envName().MatchString(other.label) &&
			slices.ContainsFunc(other.names, func(name string) bool { return slices.Contains(m.names, name) })
	})
}

// instanceLabels returns the labels, such as prod in prod.tfvars, of the stack's own var and backend files, or else the
// labels of shared files. A label that extends another, such as prod.secrets, counts as the shorter label.
func instanceLabels(matches []match, keep func(match) bool) []string {
	var own, shared []string
	for _, m := range matches {
		switch {
		case m.label == "" || !keep(m):
		case m.specific:
			own = append(own, m.label)
		default:
			shared = append(shared, m.label)
		}
	}
	if len(own) == 0 {
		own = shared
	}
	return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(own))), func(label string) bool {
		return slices.ContainsFunc(own, func(other string) bool { return strings.HasPrefix(label, other+".") })
	})
}

func (in *inference) addNote(message string) {
	if !slices.Contains(in.file.review, message) {
		in.file.review = append(in.file.review, message)
	}
}

// addStacks decides the instances. Each needs a state of its own: two that
// share one would destroy each other's resources.
func (in *inference) addStacks(managed []scan.ManagedWorkspace) {
	byBackend := instanceLabels(in.backends, func(m match) bool { return slices.ContainsFunc(m.names, locatesState) })
	byVars := instanceLabels(in.vars, func(m match) bool { return in.isAlternative(m) && (m.specific || in.needsFile(m)) })
	oneState := in.Backend == "http" || slices.Contains(in.BackendSettings, "workspaces.name") && !in.BackendVaries
	needsWorkspace := !oneState && (in.Backend == "cloud" || slices.Contains(in.BackendSettings, "workspaces.prefix"))
	single := len(byVars) == 1 && !in.UsesWorkspace && !needsWorkspace
	switch {
	case in.Backend == "cloud" && !oneState && len(managed) > 0:
		in.addManaged(managed)
	case len(byBackend) > 0:
		for i, name := range instanceNames(byBackend) {
			in.addStack(name, byBackend[i])
		}
		if stateSettings(in.Backend) != nil && (len(missingSettings(in.Layout, nil)) == 0 ||
			slices.ContainsFunc(in.backends, func(m match) bool { return m.label == "" && len(missingSettings(in.Layout, m.names)) == 0 })) {
			in.addNote("the backend is complete without an instance's file; add an instance if that state is in use too")
		}
	case len(byVars) > 0 && oneState:
		in.addStack("", "")
		in.addNote("has var files per environment but only one state; add instances with a backend_config each")
	case single && !slices.ContainsFunc(in.vars, func(m match) bool { return m.label == byVars[0] && in.needsFile(m) }):
		in.addStack("", "") // the stack can plan without the var file, which may be for another state
	case single:
		in.addStack("", byVars[0])
		in.addNote("has a var file for only one environment, which is assumed to use the default workspace")
	case len(byVars) > 0:
		for i, name := range instanceNames(byVars) {
			l := in.addStack(name, byVars[i])
			if !in.BackendVaries {
				in.guessWorkspace(l, name, byVars[i])
			}
		}
		return
	default:
		in.addStack("", "")
	}
	if (in.UsesWorkspace && !oneState || needsWorkspace) && len(managed) == 0 {
		in.addNote(`uses workspaces that the repository does not list; name them under instances and set workspace: "{{ .Instance }}" (env.TF_WORKSPACE for a cloud block)`)
	}
}

// guessWorkspace gives an instance a workspace of its own, so that instances which differ only in var files do not
// share a state.
func (in *inference) guessWorkspace(l *layer, instance, label string) {
	switch {
	// Prefix the directory's name, because workspace names must be unique in the whole organisation.
	case in.Backend == "cloud" && in.dir != ".":
		l.selectWorkspace(in.Backend, notInName().ReplaceAllString(path.Base(in.dir), "-")+"-"+instance)
	case label != "default":
		l.selectWorkspace(in.Backend, instance)
	}
	in.addNote("the workspace names are guessed from the var files; if your pipeline separates states another way, correct them before applying")
}

// addStack gives one stack the var files and backend files that all instances share, followed by the files whose names
// have the stack's label, such as prod.
func (in *inference) addStack(instance, label string) *layer {
	l := in.file.instanceLayer(instance)
	belongs := func(m match) bool {
		return m.label != "" && (strings.HasPrefix(m.label+".", label+".") || strings.HasPrefix(label, m.label+"."))
	}
	var given []string
	missing := maps.Clone(in.required)
	for _, labelled := range []bool{false, true} {
		for _, m := range in.backends {
			if labelled && belongs(m) || !labelled && m.label == "" {
				l.BackendConfig = append(l.BackendConfig, literal(m.path))
				given = append(given, m.names...)
			}
		}
		for _, m := range in.vars {
			shared := m.label == "" || !belongs(m) && !m.backend && in.needsFile(m) && !in.isAlternative(m)
			if labelled && belongs(m) || !labelled && shared {
				l.VarFiles = append(l.VarFiles, literal(relativePath(in.dir, m.path)))
				maps.DeleteFunc(missing, func(name string, _ bool) bool { return slices.Contains(m.names, name) })
			}
		}
	}
	if names := missingSettings(in.Layout, given); len(names) > 0 {
		in.addNote("the backend lacks " + strings.Join(names, " and ") + "; add name=value or a file to backend_config")
	}
	if slices.Contains(slices.Collect(maps.Values(missing)), true) {
		in.addNote("has required variables that no assigned file sets; add var_files, or set TF_VAR_* when planning")
	}
	return l
}

// addManaged adds an instance for each HCP Terraform workspace, named without
// the directory's name: vpc-staging of vpc/ is staging.
func (in *inference) addManaged(managed []scan.ManagedWorkspace) {
	var short []string
	for _, w := range managed {
		short = append(short, trimName(w.Name, path.Base(in.dir)))
	}
	for i, name := range instanceNames(short) {
		label := name
		for _, m := range in.vars {
			// If the project is triggered by changes to one of the stack's own var files, that file's name identifies
			// the project's environment.
			if m.specific && in.isAlternative(m) && slices.ContainsFunc(managed[i].Triggers, func(t string) bool { return path.Join(".", t) == m.path }) {
				label = m.label
			}
		}
		if len(managed) == 1 && name == path.Base(in.dir) {
			name = ""
		}
		l := in.addStack(name, label)
		l.selectWorkspace(in.Backend, managed[i].Name)
		for _, trigger := range managed[i].Triggers {
			glob, ok := resolvePath(".", strings.TrimPrefix(trigger, "/"))
			if ok && !strings.HasPrefix(glob, in.dir+"/") && !slices.Contains(l.VarFiles, literal(relativePath(in.dir, glob))) {
				l.Watch = append(l.Watch, literal("/"+glob))
			}
		}
	}
}

// trimName removes word from the start or the end of name.
func trimName(name, word string) string {
	for _, separator := range []string{"-", "_", "/"} {
		name = strings.TrimSuffix(strings.TrimPrefix(name, word+separator), separator+word)
	}
	return name
}

var notInName = lazy.Regexp(`[^A-Za-z0-9._-]+`)

// instanceNames turns labels into distinct, valid instance names. The part
// after a dot is dropped where the rest is unique, so that prod.blue and
// prod.green of two directories are both prod.
func instanceNames(labels []string) []string {
	heads := map[string]int{}
	for _, label := range labels {
		head, _, _ := strings.Cut(label, ".")
		heads[head]++
	}
	var names []string
	for _, label := range labels {
		if head, _, _ := strings.Cut(label, "."); heads[head] == 1 && envName().MatchString(head) || len(heads) == len(labels) && len(labels) > 1 {
			label = head
		}
		base := strings.TrimLeft(notInName().ReplaceAllString(label, "-"), "._-")
		if base = base[:min(len(base), 58)]; settings.WrongInstance(base) != "" {
			base = "main"
		}
		name := base
		for n := 2; slices.Contains(names, name); n++ {
			name = base + "-" + strconv.Itoa(n)
		}
		names = append(names, name)
	}
	return names
}
