package scan

import (
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/tfconfig"
)

const workspaceType = "tfe_workspace"

// A workspaceBlock is a tfe_workspace resource, or a module call with the same arguments.
type workspaceBlock struct {
	call  string // the name of the module call; "" for a resource
	attrs map[string]hcl.Expression
}

// A Workspace is an HCP Terraform workspace that the repository creates for one of
// its directories (docs/concepts/scan.md#hcp-terraform-workspaces).
type Workspace struct {
	Directory string
	Name      string // "" if it is not completely known

	states []stack.State // the workspace's possible states, with wildcards for unknown parts
}

// workspaceResources returns the bodies of a file's tfe_workspace resources.
func workspaceResources(body hcl.Body) (bodies []hcl.Body) {
	if native, ok := body.(*hclsyntax.Body); ok { // read native syntax directly, because PartialContent would copy the body
		for _, b := range native.Blocks {
			if isWorkspace(b) {
				bodies = append(bodies, b.Body)
			}
		}
		return bodies
	}
	for _, b := range tfconfig.FindBlocks(body, "resource", "type", "name") {
		if b.Labels[0] == workspaceType {
			bodies = append(bodies, b.Body)
		}
	}
	return bodies
}

func isWorkspace(b *hclsyntax.Block) bool {
	return b.Type == "resource" && len(b.Labels) > 0 && b.Labels[0] == workspaceType
}

// mergeWorkspace records a resource or module call as an HCP Terraform workspace, if its attributes include a name and
// a working_directory.
func (d *directory) mergeWorkspace(call string, attrs map[string]hcl.Expression) {
	if attrs["workspace_name"] != nil {
		attrs["name"] = attrs["workspace_name"]
	}
	if attrs["name"] != nil && attrs["working_directory"] != nil {
		d.workspaces = append(d.workspaces, workspaceBlock{call, attrs})
	}
}

var workspaceSchema = optionalSchema("name", "workspace_name", "organization", "working_directory", "count", "for_each")

func createsWorkspaces(d *directory) bool { return len(d.workspaces) > 0 }

// createdWorkspaces returns the workspaces that a stack creates, directly or through local modules.
func (s scope) createdWorkspaces() (all []Workspace) {
	s.walkModules(createsWorkspaces, func(module scope) {
		for _, block := range module.d.workspaces {
			if module.d.callNamed(block.call).target != "" {
				continue // the walk enters a local module, and finds the module's own tfe_workspace resources
			}
			for instance := range module.instanceScopes(repetition{count: block.attrs["count"], forEach: block.attrs["for_each"]}) {
				dir, known := instance.evalText(block.attrs["working_directory"])
				if !known {
					continue
				}
				p := instance.hcpWorkspace(block.attrs["organization"], block.attrs["name"]).withEnvironment(s.run.getenv)
				all = append(all, Workspace{Directory: path.Join(".", dir), Name: p.values["workspaces.name"], states: p.statePatterns([]string{""}, "")})
			}
		}
	})
	return all
}

// hcpWorkspace returns the location of a workspace for the tfe provider of this scope.
func (s scope) hcpWorkspace(organization, name hcl.Expression) location {
	p := newLocation(tfeProvider)
	p.overlayBody(locationFields{attrs: s.d.cloud}, s)
	// a module inherits the tfe provider from its callers
	for outer := s.caller; outer != nil && len(p.values) == 0; outer = outer.caller {
		p.overlayBody(locationFields{attrs: outer.d.cloud}, *outer)
	}
	if v := s.Eval(organization); !v.IsNull() {
		p.setValue("organization", v)
	}
	p.setValue("workspaces.name", s.Eval(name))
	return p
}

// assignWorkspaces gives stacks the states of the workspaces that run their directory.
func (s *scanner) assignWorkspaces(built []stackBuild, r *Result) {
	for _, b := range built {
		r.Workspaces = append(r.Workspaces, b.workspaces...)
	}
	for _, dir := range s.stateless { // a root module that creates workspaces may have no backend, because HCP Terraform runs it
		r.Workspaces = append(r.Workspaces, s.evaluateWorkspaces(dir)...)
	}
	states := map[string][]stack.State{}
	for _, w := range r.Workspaces {
		states[w.Directory] = append(states[w.Directory], w.states...)
	}
	for i, st := range r.Stacks {
		if st.State.Type == "remote" { // a stack with a remote backend or cloud block names its own workspace
			continue
		}
		if own := states[st.Key.Path]; len(own) > 0 {
			r.Stacks[i].StatePatterns = sortedStates(slices.Concat(st.StatePatterns, ofInstance(own, st.Key.Instance)))
		}
	}
}

// evaluateWorkspaces returns the workspaces of a directory that is not a stack.
func (s *scanner) evaluateWorkspaces(dir string) []Workspace {
	d := s.readAs(dir, s.Tool)
	if !createsWorkspaces(d) && !slices.ContainsFunc(s.reachedModules(d, s.Tool), createsWorkspaces) {
		return nil
	}
	return s.buildStacks(dir).workspaces
}

// ofInstance returns the states whose workspace name contains the instance name as a whole word. If no workspace name
// does, it returns all the states.
func ofInstance(states []stack.State, instance string) []stack.State {
	words := strings.NewReplacer("_", "-", partial.Hole, "-")
	named := slices.DeleteFunc(slices.Clone(states), func(s stack.State) bool {
		return !strings.Contains("-"+words.Replace(path.Base(s.ID))+"-", "-"+words.Replace(instance)+"-")
	})
	if instance == "" || len(named) == 0 {
		return states
	}
	return named
}
