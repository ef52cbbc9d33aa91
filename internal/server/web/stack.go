package web

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (s *server) stackRoutes() []route {
	runs := s.onStack(s.stackRuns)
	return []route{
		getRoute(orgRoute+"/stacks", s.listStacks),
		postRoute(orgRoute+"/stacks", s.createStack, s.listStacks),
		getRoute(stackRoute, runs),
	}
}

// A stackPage is the stack named by {stack}, and the data of its templates.
type stackPage struct {
	postgres.Stack
	Source         postgres.StackSource
	Status         postgres.StackStatus
	Link           *postgres.VCSLink // nil unless the stack is linked to a repository
	InRepository   bool              // the stack comes from a repository, even if the user cannot see its Source
	URL, Mode, Tab string
	Content        any
	r              *request
	control        *control.Control
}

func (s *server) onStack(h func(*request, stackPage) error) handler {
	return func(r *request) error {
		stack, err := s.findStack(r)
		if err != nil {
			return err
		}
		if r.Method != http.MethodPost && !strings.EqualFold(stack.Name, r.PathValue("stack")) {
			return r.redirectToRenamed(stack)
		}
		r.stack = stack
		r.SetPathValue("stack", stack.Name) // a form may have been opened under a former name
		mode, err := control.Read(r.ctx, s.control, r.who, (*postgres.View).ExecutionMode, stack.ID)
		if err != nil {
			return err
		}
		source, err := s.control.StackSource(r.ctx, r.who, stack)
		if err != nil {
			return err
		}
		link, err := s.control.StackLink(r.ctx, r.who, stack)
		if err != nil {
			return err
		}
		status, err := s.stackStatus(r, stack.ID)
		if err != nil {
			return err
		}
		inRepository, err := control.Read(r.ctx, s.control, r.who, (*postgres.View).InRepository, stack.ID)
		if err != nil {
			return err
		}
		return h(r, stackPage{Stack: stack, Status: status, Source: source, Link: link, InRepository: inRepository,
			URL: stackPath(r.org.Name, stack.Name), Mode: mode, r: r, control: s.control})
	}
}

// Can reports whether the user has a permission on the stack.
func (k stackPage) Can(p identity.Permission) bool {
	return k.r.can(p, identity.Scope{Organisation: k.Organisation, Project: k.Project, Stack: k.ID})
}

// Sees reports whether the user may see another stack.
func (k stackPage) Sees(id string) (bool, error) {
	var names map[string]string
	err := k.control.View(k.r.ctx, func(v *postgres.View) (err error) {
		names, err = v.StackNames(k.r.ctx, k.r.who, k.Organisation, []string{id})
		return err
	})
	return len(names) > 0, err
}

// Description returns the stack's description.
func (k stackPage) Description() (string, error) {
	var settings struct{ Description string }
	err := json.Unmarshal(k.Settings, &settings)
	return settings.Description, err
}

// A tab is hidden from users who lack its permission.
type tab struct {
	Name, Path string
	Needs      identity.Permission
}

// Tabs returns the stack's pages.
func (stackPage) Tabs() []tab {
	return []tab{{"Summary", "", identity.RunRead}, {"Resources", "/resources", identity.StateRead}, {"Outputs", "/outputs", identity.StateOutputs},
		{"State", "/states", identity.StackRead}, {"Quarantine", "/quarantine", identity.StateRecover}, {"Variables", "/variables", identity.VariableRead},
		{"Policies", "/policies", identity.PolicyRead}, {"Notifications", "/notifications", identity.StackAdmin}, {"Sharing", "/sharing", identity.StackRead},
		{"Settings", "/settings", identity.StackRead}}
}

func (k stackPage) renderTab(name, tab string, content any) error {
	k.Tab, k.Content = tab, content
	return k.r.renderPage(name, k.r.subpage("Stacks", cmp.Or(k.Status.Key, k.Source.Key, k.Name), k))
}

func (k stackPage) finishForm(err error, path, notice string) error {
	return k.r.finishForm(err, "/stacks/"+url.PathEscape(k.Name)+path, notice)
}

// stackSearch returns the words of ?q=. A key such as infra/vpc:prod is spelled as in its stack's generated name.
func (r *request) stackSearch() []string {
	words := r.searchWords()
	for i, word := range words {
		if strings.ContainsAny(word, "/:") {
			words[i] = cmp.Or(strings.Join(strings.FieldsFunc(word, func(c rune) bool { return strings.ContainsRune("/:._-", c) }), "-"), word)
		}
	}
	return words
}

func (s *server) readProjects(r *request) ([]postgres.Project, error) {
	return control.Read(r.ctx, s.control, r.who, (*postgres.View).Projects, r.org.ID)
}

func (s *server) createStack(r *request) error {
	created, err := s.control.CreateStack(r.ctx, r.who, r.org.Name, r.formField("project"), r.formField("name"), "")
	return r.finishForm(err, "/stacks/"+created.Name, "Stack created.")
}

const cloudBlock = `terraform {
  cloud {
    hostname     = %q
    organization = %q
    workspaces { name = %q }
  }
}`

func (s *server) stackRuns(r *request, k stackPage) (err error) {
	var d struct {
		runList
		Host, CloudBlock, Configuration string
		Upload                          postgres.Configuration // the uploaded configuration that the field Configuration names
		LacksHTTPS                      bool
	}
	if d.runList, err = s.findRuns(r); err != nil {
		return err
	}
	if d.Configuration, err = control.Read(r.ctx, s.control, r.who, (*postgres.View).CurrentConfiguration, k.ID); err != nil {
		return err
	}
	if d.Configuration != "" {
		if d.Upload, err = control.Read(r.ctx, s.control, r.who, (*postgres.View).Configuration, d.Configuration); err != nil {
			return err
		}
	}
	d.LacksHTTPS = strings.HasPrefix(s.URL, "http://")
	_, d.Host, _ = strings.Cut(s.URL, "://")
	d.CloudBlock = fmt.Sprintf(cloudBlock, d.Host, r.org.Name, k.Name)
	return k.renderTab("stack", "Summary", d)
}

// Unsettled reports whether the stack is locked or its run is unfinished, so that its page follows the changes of others.
func (k stackPage) Unsettled() bool {
	return k.Lock != nil || k.Status.Run != nil && !k.Status.Run.Stage.Final()
}
