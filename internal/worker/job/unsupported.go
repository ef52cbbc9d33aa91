package job

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tfconfig"
)

var (
	// readsRepository matches the Git commands that describe the current repository.
	readsRepository = lazy.Regexp(`\bgit\s+(rev-parse|rev-list|describe|log|show|status|branch|symbolic-ref|ls-files)\b`)
	// hasOwnRepository matches shell commands, such as git clone or ssh, after which Git may run in a repository other
	// than the stack's.
	hasOwnRepository = lazy.Regexp(`\bgit\s+(clone|init)\b|\b(ssh|docker|kubectl)\s[^\n;&|]*\bgit\s|\bGIT_DIR\b`)
	moduleCall       = lazy.Regexp(`\.?module\.([^.\[]+)(\[("(\\.|[^"\\])*"|\d+)\])?`)
)

// A resourceKey identifies a resource block by its module's key.
type resourceKey struct{ module, kind, name string }

// checkApplicable refuses a plan whose apply would fail or differ on the server (docs/concepts/differences.md).
func (ph *planPhase) checkApplicable(ctx context.Context) error {
	if !ph.result.Changes || ph.Request.PlanOnly && (ph.Repository == nil || ph.Repository.Mode == "drift") {
		return nil
	}
	sources, err := ph.stack.Work.Sources()
	if err != nil {
		return err
	}
	gitUsers, writesFiles := inspectResources(sources)
	if _, err := ph.tree.Stat(".git"); err == nil && ph.Repository == nil {
		gitUsers = nil
	}
	writesFiles = writesFiles && ph.Repository != nil
	if len(gitUsers) == 0 && !writesFiles {
		return nil
	}
	p, err := ph.decodePlan(ctx)
	if err != nil {
		return err
	}
	for _, c := range p.Changes {
		key := resourceKey{moduleCall().ReplaceAllString(c.Module, ".$1"), c.Type, c.Name}
		if c.Mode == "managed" && slices.ContainsFunc(gitUsers[key], c.Has) {
			return fmt.Errorf("a provisioner of %s reads the Git repository, but a run on the server has no .git directory; "+
				"use a path from path.root, and $TFC_CONFIGURATION_VERSION_GIT_COMMIT_SHA for the commit", p.RedactAddress(c.Address))
		}
		if writesFiles && ph.configuresOtherStack(c) {
			return fmt.Errorf("%s writes a configuration or variable file of another directory, whose stack would be planned without it; "+
				"commit the file with that content, or pass the values as outputs and read them with terraform_remote_state", p.RedactAddress(c.Address))
		}
	}
	return nil
}

// inspectResources returns, for each resource, the actions (create or delete) during which its provisioners run Git in the
// current repository. It also reports whether any resource writes a local file. Module keys in the result get a leading dot.
func inspectResources(sources map[string]map[string][]byte) (gitUsers map[resourceKey][]string, writesFiles bool) {
	gitUsers, ownRepository := map[resourceKey][]string{}, false
	for module, files := range sources {
		if module != "" {
			module = "." + module
		}
		for name, text := range files {
			writesFiles = writesFiles || bytes.Contains(text, []byte("local_file")) || bytes.Contains(text, []byte("local_sensitive_file"))
			if !bytes.Contains(text, []byte("git")) || tfconfig.IsJSON(name) {
				continue
			}
			ownRepository = ownRepository || hasOwnRepository().Match(text)
			body, _ := tfconfig.ParseUnbounded(text, name) // the tool has already accepted the syntax
			for _, b := range body.(*hclsyntax.Body).Blocks {
				if actions := gitActions(b, text); b.Type == "resource" && len(b.Labels) == 2 && len(actions) > 0 {
					gitUsers[resourceKey{module, b.Labels[0], b.Labels[1]}] = actions
				}
			}
		}
	}
	if ownRepository {
		return nil, writesFiles
	}
	return gitUsers, writesFiles
}

// gitActions returns the actions on which a resource's local-exec provisioners read the repository.
func gitActions(resource *hclsyntax.Block, source []byte) (actions []string) {
	for _, b := range resource.Body.Blocks {
		command := b.Body.Attributes["command"]
		if b.Type != "provisioner" || !slices.Equal(b.Labels, []string{"local-exec"}) || command == nil ||
			!readsRepository().Match(command.Expr.Range().SliceBytes(source)) {
			continue
		}
		if when := b.Body.Attributes["when"]; when != nil && hcl.ExprAsKeyword(when.Expr) == "destroy" {
			actions = append(actions, "delete")
		} else {
			actions = append(actions, "create")
		}
	}
	return actions
}

// configuresOtherStack reports whether a planned local_file resource would create or alter a configuration file or an
// automatically loaded variable file in another directory that has Terraform configuration.
func (ph *planPhase) configuresOtherStack(c plan.Change) bool {
	after, _ := c.After.(map[string]any)
	name, _ := after["filename"].(string)
	if c.Mode != "managed" || c.Type != "local_file" && c.Type != "local_sensitive_file" || !c.Has("create") {
		return false
	}
	if filepath.IsAbs(name) {
		name, _ = filepath.Rel(ph.stack.Work.ToolDir(), name)
	}
	name = path.Join(ph.dir, name)
	isLoaded := tfconfig.HasExtension(name) || tfconfig.IsAutoVarFile(path.Base(name))
	if path.Dir(name) == ph.dir || !isLoaded {
		return false
	}
	entries, _ := fs.ReadDir(ph.tree.FS(), path.Dir(name))
	if !slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return tfconfig.HasExtension(e.Name()) }) {
		return false
	}
	committed, err := readFile(ph.tree, name)
	return err != nil || cmp.Or(after["content"], after["sensitive_content"]) != any(string(committed))
}
