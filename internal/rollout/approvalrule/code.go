package approvalrule

import (
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// Limits of the code that a rule can approve.
const (
	FilesMax = 200
	editsMax = 1000
)

// A File is a path that a pull request changes.
type File struct {
	Name          string
	Before, After []byte // nil if the file is missing
	Unread        bool   // the content was not read, as for a link, a submodule, a change of mode or a very large file
}

// Code describes the edits of a pull request's files. Its JSON is stored.
type Code struct {
	Obstacle  string           `json:"obstacle,omitempty"` // why no rule approves these edits
	Files     []string         `json:"files,omitempty"`
	Edits     []Edit           `json:"edits,omitempty"`
	Providers []ProviderUpdate `json:"providers,omitempty"`
	Markdown  []string         `json:"markdown,omitempty"` // these files are not among Files
	// Digest identifies the edits by the lines that they add and remove, so that a rebase does not change it.
	Digest string `json:"digest,omitempty"`
}

// IsOutdated reports whether the code was read by a release that knew less about it, or has not been read.
func (c Code) IsOutdated() bool { return c.Digest == "" && c.Obstacle == "" }

// An Edit is a changed argument, named as in [tfconfig.Edit].
type Edit struct {
	File     string `json:"file"`
	Block    string `json:"block"`
	Argument string `json:"argument,omitempty"`
	Type     string `json:"type,omitempty"` // the resource's type, if the edited block is a resource

	Update *ModuleUpdate `json:"update,omitempty"` // set if the edit updates a remote module
}

func (e Edit) String() string {
	return strings.TrimSuffix(e.Block+"."+e.Argument, ".") + " in " + e.File
}

// IsReadable reports whether [ReadCode] needs the content of a file. A change to any other file needs a person.
func IsReadable(name string) bool {
	isConfiguration := tfconfig.IsNative(name) && tfconfig.IsConfiguration(path.Base(name))
	return isConfiguration || MayHoldValues(name) || isLockFile(name) || IsMarkdown(name)
}

// MayHoldValues reports whether a file can be a var file or a Terragrunt configuration.
func MayHoldValues(name string) bool {
	return path.Ext(name) == ".tfvars" || (path.Ext(name) == ".hcl" && !isLockFile(name))
}

// IsMarkdown reports whether a file is Markdown for people to read. In a hidden directory, such as .github, it can be a
// workflow or a program's instructions.
func IsMarkdown(name string) bool {
	return path.Ext(name) == ".md" && !strings.Contains("/"+name, "/.")
}

// ReadCode compares the versions of the changed files. It accepts only the kinds of edit whose effects a plan can show.
func ReadCode(files []File) Code {
	if len(files) == 0 {
		return Code{Obstacle: "the pull request changes no file"}
	}
	if len(files) > FilesMax {
		return Code{Obstacle: "the pull request changes too many files"}
	}
	code := Code{Digest: digestEdits(files)}
	for _, f := range files {
		if obstacle := code.addFile(f); obstacle != "" {
			return Code{Obstacle: obstacle}
		}
	}
	if len(code.Edits)+len(code.Providers) > editsMax {
		return Code{Obstacle: "the pull request edits too many arguments"}
	}
	return code
}

// digestEdits returns the [Code.Digest] of the files. The old value of an edited line is left out if there is a new one,
// because a rebase can change it.
func digestEdits(files []File) string {
	var edited []string
	for _, f := range files {
		lines := subtractLines(f.After, f.Before)
		if len(lines) == 0 {
			lines = subtractLines(f.Before, f.After)
		}
		if len(lines) > 0 && !IsMarkdown(f.Name) {
			edited = append(edited, f.Name+"\n"+strings.Join(lines, "\n"))
		}
	}
	slices.Sort(edited)
	return rollout.ShortDigest(edited)
}

// subtractLines returns the lines that text has more often than other, without spaces and without comment lines.
func subtractLines(text, other []byte) (lines []string) {
	normalise := func(line string) string { return strings.Join(strings.Fields(line), "") }
	counts := map[string]int{}
	for line := range strings.Lines(string(other)) {
		counts[normalise(line)]++
	}
	for line := range strings.Lines(string(text)) {
		line = normalise(line)
		counts[line]--
		if counts[line] < 0 && line != "" && !strings.HasPrefix(line, "#") {
			lines = append(lines, line)
		}
	}
	return lines
}

func (c *Code) addFile(f File) (obstacle string) {
	replacesCode := tfconfig.IsOverride(f.Name) || tfconfig.IsTofuOnly(f.Name)
	switch {
	case !IsReadable(f.Name):
		return "the pull request changes " + f.Name + ", and no rule approves such a file"
	case f.Unread:
		return f.Name + " is a link, has a new mode or is too large"
	case IsMarkdown(f.Name):
		c.Markdown = append(c.Markdown, f.Name)
		return ""
	case replacesCode && (f.Before == nil || f.After == nil):
		return "the pull request adds or removes " + f.Name + ", which replaces the code of other files"
	case len(check.FindNewIgnores(map[string][]byte{f.Name: f.Before}, map[string][]byte{f.Name: f.After}).Lines) > 0:
		return f.Name + " has a new comment that silences a scanner"
	}

	c.Files = append(c.Files, f.Name)
	switch {
	case isLockFile(f.Name):
		updates, obstacle := readLockFile(f)
		c.Providers = append(c.Providers, updates...)
		return obstacle
	case path.Ext(f.Name) == ".hcl":
		edits, onlyInputs := tfconfig.DiffUnitInputs(f.Name, f.Before, f.After)
		if !onlyInputs || f.Before == nil || f.After == nil {
			return "the pull request changes " + f.Name + " in more than the literal values of inputs"
		}
		return c.addEdits(f, edits)
	}
	edits, valid := tfconfig.Diff(f.Name, f.Before, f.After)
	if !valid {
		return f.Name + " has a syntax error"
	}
	isRequirement := func(e tfconfig.Edit) bool {
		return e.Kind == "terraform" && e.Argument == "required_providers" && !e.Whole
	}
	if updates := readConstraints(f); len(updates) > 0 {
		c.Providers = append(c.Providers, updates...)
		edits = slices.DeleteFunc(edits, isRequirement)
	}
	return c.addEdits(f, edits)
}

func (c *Code) addEdits(f File, edits []tfconfig.Edit) (obstacle string) {
	for _, e := range edits {
		edit := Edit{File: f.Name, Block: e.Block, Argument: e.Argument, Update: describeUpdate(e)}
		if !isShown(e) {
			return "the pull request edits " + edit.String() + ", which no plan shows"
		}
		if e.Kind == "resource" {
			edit.Type, _, _ = strings.Cut(e.Block, ".")
		}
		c.Edits = append(c.Edits, edit)
	}
	return ""
}

// isShown reports whether an edit is of a kind whose effect plans show. The edited code may still feed other code that
// plans hide, which isShown does not check.
func isShown(e tfconfig.Edit) bool {
	switch e.Kind {
	case "locals", "tfvars":
		return true
	case "variable":
		return e.Whole || e.Argument == "default" || e.Argument == "description"
	case "output":
		return slices.Contains([]string{"", "value", "description"}, e.Argument)
	case "provider":
		return plan.IsDefaultLabels(e.Argument)
	case "module":
		return e.Argument != "providers" && (e.Argument != "source" || keepsModule(e))
	case "data":
		return plan.IsLookup(strings.Split(e.Block+".", ".")[1]) && !isMetaArgument(e.Argument)
	case "resource":
		return !plan.IsHiddenArgument(e.Argument) && !isMetaArgument(e.Argument)
	}
	return false
}

func isMetaArgument(name string) bool { return name == "provider" || name == "lifecycle" }

var gitRef = lazy.Regexp(`[?&]ref=[^&]+`)

// keepsModule reports whether an edit of a call's source brings in no code from a new origin: it changes only
// the Git ref, removes the call, or adds a call of a local module.
func keepsModule(e tfconfig.Edit) bool {
	if e.Whole {
		return e.Before != "" || tfconfig.IsLocalSource(e.After)
	}
	return gitRef().MatchString(e.After) && gitRef().ReplaceAllString(e.Before, "") == gitRef().ReplaceAllString(e.After, "")
}
