package web

import (
	"bytes"
	"encoding/json"
	"fmt"
	"html/template"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
)

// sections are the entries of the main navigation.
var sections = []section{
	{"Overview", "", "home"},
	{"Stacks", "/stacks", "stack"},
	{"Runs", "/runs", "list"},
	{"Rollouts", "/rollouts", "rollout"},
	{"Drift", "/drift", "alert"},
	{"Projects", "/projects", "folder"},
	{"Variable sets", "/variable-sets", "braces"},
	{"Explorer", "/explorer", "search"},
	{"Repositories", "/repositories", "branch"},
	{"Modules", "/modules", "module"},
	{"Policy sets", "/policy-sets", "shield"},
	{"Administration", "/admin", "settings"},
}

const (
	orgRoute   = "/orgs/{org}"
	stackRoute = orgRoute + "/stacks/{stack}"
)

func (s *server) pageRoutes() []route {
	return slices.Concat(s.overviewRoutes(), s.driftRoutes(), s.stackRoutes(), s.stateRoutes(), s.explorerRoutes(), s.variableRoutes(), s.stackSettingsRoutes(),
		s.policySetRoutes(), s.attachmentRoutes(), s.adminRoutes(), s.agentPoolRoutes(), s.memberRoutes(), s.teamRoutes(), s.roleRoutes(),
		s.tokenRoutes(), s.repositoryRoutes(), s.rolloutRoutes(), s.credentialRoutes(),
		s.runStartRoutes(), s.rolloutApplyRoutes(), s.projectRoutes(), s.variableSetRoutes(), s.notificationRoutes(), s.sharingRoutes(),
		s.sshKeyRoutes(), s.forgeRoutes(), s.moduleRoutes(), s.pauseRoutes())
}

func pageFuncs() template.FuncMap {
	return template.FuncMap{"roles": identity.Roles, "stages": run.Stages,
		"words": strings.Fields, "contains": slices.Contains[[]string], "ordinal": func(i int) int { return i + 1 },
		"fileSize": fileSize, "indentJSON": indentJSON, "clip": clipText, "stateValue": stateValue,
		"additions": countAdditions, "linkProblem": rewordLinkProblem}
}

// countAdditions counts as the tools do: a replacement is an addition and a destroy.
func countAdditions(s api.Summary) int { return s.Create + s.Replace }

func fileSize(n int64) string {
	if n < 1<<20 {
		return fmt.Sprintf("%.1f KiB", float64(n)/(1<<10))
	}
	return fmt.Sprintf("%.1f MiB", float64(n)/(1<<20))
}

func indentJSON(value json.RawMessage) string {
	var b bytes.Buffer
	if len(value) > clipMax || json.Indent(&b, value, "", "  ") != nil {
		return string(value)
	}
	return b.String()
}

// stateValue formats a masked JSON value. It indents a string that holds an object, such as an IAM policy.
func stateValue(value string) string {
	var inner string
	if strings.HasPrefix(value, `"{`) && json.Unmarshal([]byte(value), &inner) == nil && json.Valid([]byte(inner)) {
		value = indentJSON([]byte(inner))
	}
	return clipText(value)
}

// clipMax is the longest value that a table shows, in characters.
const clipMax = 4000

func clipText(text string) string {
	if head := fmt.Sprintf("%.*s", clipMax, text); len(head) < len(text) {
		return head + "… (truncated)"
	}
	return text
}

// With returns the view with other data, for a shared template.
func (v view) With(data any) view {
	v.Data = data
	return v
}

// finishForm redirects to a path within the organisation unless the form failed.
func (r *request) finishForm(err error, path, notice string) error {
	if err != nil {
		return err
	}
	return r.redirectTo(orgPath(r.org.Name)+path, notice)
}

// subpage returns a page one level under a section of the navigation.
func (r *request) subpage(name, title string, data any) page {
	i := slices.IndexFunc(sections, func(s section) bool { return s.Name == name })
	return page{Title: title, Section: name, Crumbs: []link{{name, orgPath(r.org.Name) + sections[i].Path}}, Data: data}
}

func (r *request) orgScope() identity.Scope { return identity.Scope{Organisation: r.org.ID} }

func (r *request) isChecked(name string) bool { return r.PostFormValue(name) != "" }
