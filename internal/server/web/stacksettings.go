package web

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

func (s *server) stackSettingsRoutes() []route {
	show := s.onStack(s.stackSettings)
	return []route{
		getRoute(stackRoute+"/settings", show),
		postRoute(stackRoute+"/settings", s.onStack(s.saveStackSettings), show),
		postRoute(stackRoute+"/details", s.onStack(s.saveStackDetails), show),
		postRoute(stackRoute+"/link", s.onStack(s.saveStackLink), show),
		postRoute(stackRoute+"/takeover/allow", s.onStack(s.allowTakeover), show),
		postRoute(stackRoute+"/takeover/deny", s.onStack(s.denyTakeover), show),
		postRoute(stackRoute+"/lock", s.onStack(s.lockStack), show),
		postRoute(stackRoute+"/unlock", s.onStack(s.unlockStack), show),
		postRoute(stackRoute+"/delete", s.onStack(s.deleteStack), show),
	}
}

// A choice is an option or a checkbox of a form.
type choice struct{ Value, Label string }

// withChoices adds the selected values that are missing. Saving must not drop an object that
// the user cannot list.
func withChoices(choices []choice, selected ...string) []choice {
	for _, value := range selected {
		if value != "" && !slices.ContainsFunc(choices, func(c choice) bool { return c.Value == value }) {
			choices = append(choices, choice{value, value})
		}
	}
	return choices
}

// withNames returns the editor with the labels of the given choices, so that its list of concurrent changes shows
// labels instead of IDs.
func (e editor) withNames(choices ...[]choice) editor {
	e.names = map[string]string{}
	for _, c := range slices.Concat(choices...) {
		e.names[c.Value] = c.Label
	}
	return e
}

type stackSettingsPage struct {
	Runs, Details, Link                           editForm
	Modes, Teams, SSHKeys, Projects, Repositories []choice
}

func (s *server) stackSettings(r *request, k stackPage) error {
	d, err := s.listSettingsChoices(r, k)
	if err != nil {
		return err
	}
	if d.Runs, err = s.openForm(r, settingsEditor(r, k).withNames(d.Modes, d.Teams, d.SSHKeys)); err != nil {
		return err
	}
	if d.Details, err = s.openForm(r, detailsEditor(r, k).withNames(d.Projects)); err != nil {
		return err
	}
	if d.Link, err = s.openForm(r, linkEditor(r, k)); err != nil {
		return err
	}
	existing := len(d.Teams)
	d.Modes, d.Teams = withChoices(d.Modes, d.Runs.Get("mode")), withChoices(d.Teams, d.Runs.values["teams"]...)
	for i := existing; i < len(d.Teams) && r.can(identity.OrganisationRead, r.orgScope()); i++ {
		d.Teams[i].Label = "A deleted team, which cannot approve"
	}
	d.SSHKeys, d.Repositories = withChoices(d.SSHKeys, d.Runs.Get("ssh_key")), withChoices(d.Repositories, d.Link.Get("repository"))
	return k.renderTab("stacksettings", "Settings", d)
}

func (s *server) listSettingsChoices(r *request, k stackPage) (d stackSettingsPage, _ error) {
	d.Modes = []choice{{run.ModeLocal, "Local: the server only stores state"}, {run.ModeRemote, "Remote: the server plans and applies"}}
	if strings.HasPrefix(s.URL, "http://") {
		d.Modes[1].Label = "Remote: fails until the server has HTTPS"
	}
	if k.InRepository {
		d.Modes = d.Modes[1:] // omit local mode, in which the stack's rollouts would fail
	}
	d.Projects = []choice{{k.Project, k.Above.Name}}
	err := s.control.View(r.ctx, func(v *postgres.View) error {
		projects, errProjects := v.Projects(r.ctx, r.who, r.org.ID)
		for _, p := range projects {
			if p.ID != k.Project && r.can(identity.StackMove, r.projectScope(p.ID)) {
				d.Projects = append(d.Projects, choice{p.ID, p.Name})
			}
		}
		repositories, errRepositories := v.Repositories(r.ctx, r.who, r.org.ID)
		for _, x := range repositories {
			d.Repositories = append(d.Repositories, choice{x.Name, x.Name})
		}
		if err := cmp.Or(errProjects, errRepositories); err != nil || !r.can(identity.OrganisationRead, r.orgScope()) {
			return err
		}
		pools, errPools := v.AgentPools(r.ctx, r.who, r.org.ID)
		current, errCurrent := v.StackAgentPool(r.ctx, r.who, k.ID)
		for _, p := range pools {
			if p.ID == current || p.Admit(k.Stack) == nil {
				d.Modes = append(d.Modes, choice{run.ModeAgent + ":" + p.ID, "Agent pool: " + p.Name})
			}
		}
		teams, errTeams := v.Teams(r.ctx, r.who, r.org.ID)
		for _, t := range teams {
			d.Teams = append(d.Teams, choice{t.ID, t.Name})
		}
		if err := cmp.Or(errPools, errCurrent, errTeams); err != nil || !r.can(identity.SSHKeyRead, r.orgScope()) {
			return err
		}
		keys, err := v.SSHKeys(r.ctx, r.who, r.org.ID)
		for _, key := range keys {
			d.SSHKeys = append(d.SSHKeys, choice{key.ID, key.Name})
		}
		return err
	})
	return d, err
}

func settingsEditor(r *request, k stackPage) editor {
	fields := []editField{{name: "mode", label: "Execution mode"}, {name: "tool", label: "Tool"}, {name: "version", label: "Version"},
		{name: "ssh_key", label: "SSH key"}, {name: "allow_destroy", label: "Allow destroy plans"}}
	if !k.InRepository {
		fields = append(fields, editField{name: "directory", label: "Working directory"}, editField{name: "auto_apply", label: "Apply automatically"},
			editField{name: "auto_apply_triggered", label: "Apply triggered runs automatically"}, editField{name: "drift", label: "Check for drift"})
	}
	disabled := !k.Can(identity.PolicyAdmin)
	fields = append(fields, editField{name: "required", label: "Required approvals", hidden: disabled},
		editField{name: "no_self_approval", label: "Authors cannot approve", hidden: disabled},
		editField{name: "teams", label: "Approving teams", list: checkList, hidden: disabled})
	return editor{action: "/settings", fields: fields, read: func(v *postgres.View) (url.Values, error) {
		x, rule, err := control.ReadRunSettings(r.ctx, v, r.who, k.ID)
		values := url.Values{"mode": {x.ExecutionMode}, "tool": {x.Tool}, "version": {x.TerraformVersion}, "directory": {x.WorkingDirectory},
			"ssh_key": {x.SSHKey}, "required": {strconv.Itoa(rule.Required)}, "teams": rule.Teams}
		if x.AgentPool != "" {
			values.Set("mode", run.ModeAgent+":"+x.AgentPool)
		}
		return withChecks(values, map[string]bool{"auto_apply": x.AutoApply, "auto_apply_triggered": x.AutoApplyRunTrigger,
			"allow_destroy": x.AllowDestroyPlan, "drift": x.AssessmentsEnabled, "no_self_approval": !rule.AllowsAuthors()}), err
	}}
}

func (s *server) saveStackSettings(r *request, k stackPage) error {
	required, err := strconv.Atoi(cmp.Or(r.formField("required"), "0"))
	if err != nil {
		return problem.New(api.Invalid, "invalid number of approvals: must be a whole number")
	}
	rule := new(gate.NewApprovalRequirement(required, r.PostForm["teams"], !r.isChecked("no_self_approval")))
	if !k.Can(identity.PolicyAdmin) {
		rule = nil // the form disables the approval rule's fields for this user
	}
	err = s.control.ChangeRunSettings(r.ifUnchanged(settingsEditor(r, k)), r.who, k.ID, rule, func(x *run.Settings) {
		// Set the execution mode only if the user has changed it, so that an inherited mode stays inherited.
		if r.formField("mode") != r.loadedValues().Get("mode") {
			mode, pool, _ := strings.Cut(r.formField("mode"), ":")
			x.ChooseMode(mode)
			x.AgentPool = pool
		}
		x.Tool, x.TerraformVersion = r.formField("tool"), cmp.Or(r.formField("version"), run.DefaultSettings().TerraformVersion)
		x.SSHKey, x.AllowDestroyPlan = r.formField("ssh_key"), r.isChecked("allow_destroy")
		if k.InRepository {
			return // the remaining settings come from the stack's repository
		}
		x.AutoApply, x.AutoApplyRunTrigger = r.isChecked("auto_apply"), r.isChecked("auto_apply_triggered")
		x.WorkingDirectory, x.AssessmentsEnabled = r.formField("directory"), r.isChecked("drift")
	})
	return k.finishForm(err, "/settings", "Settings saved.")
}

func (s *server) lockStack(r *request, k stackPage) error {
	return k.finishForm(s.control.LockStack(r.ctx, r.who, k.ID, postgres.LockRequest{Reason: r.formField("reason")}), "/settings", "Stack locked.")
}

func (s *server) unlockStack(r *request, k stackPage) error {
	return k.finishForm(s.control.BreakLock(r.ctx, r.who, k.ID, r.formField("lock"), r.formField("reason")), "/settings", "Stack unlocked.")
}

func (s *server) deleteStack(r *request, k stackPage) error {
	if k.Can(identity.StackDelete) && r.formField("name") != k.Name {
		return problem.New(api.Invalid, "the name does not match").WithHint("type %s to delete this stack", k.Name)
	}
	return r.finishForm(s.control.DeleteStack(r.ctx, r.who, k.ID, r.isChecked("force")), "/stacks", "Stack deleted.")
}
