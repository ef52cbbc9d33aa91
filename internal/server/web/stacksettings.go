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
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (s *server) stackSettingsRoutes() []route {
	show := s.onStack(s.stackSettings)
	return []route{
		get(stackRoute+"/settings", show),
		post(stackRoute+"/settings", s.onStack(s.saveStackSettings), show),
		post(stackRoute+"/lock", s.onStack(s.lockStack), show),
		post(stackRoute+"/unlock", s.onStack(s.unlockStack), show),
		post(stackRoute+"/delete", s.onStack(s.deleteStack), show),
	}
}

func (s *server) stackSettings(r *request, k stackPage) (err error) {
	var d struct {
		run.Settings
		Rule   gate.ApprovalRule
		Teams  []postgres.Team
		Pools  []postgres.AgentPool
		Loaded string
	}
	if d.Settings, d.Rule, err = s.control.RunSettings(r.ctx, r.who, k.ID); err != nil {
		return err
	}
	d.Loaded = settingsFields(k, d.Settings, d.Rule).Encode()
	if r.can(identity.OrganisationRead, r.orgScope()) {
		if d.Pools, err = control.Read(r.ctx, s.control, r.who, (*postgres.View).AgentPools, r.org.ID); err != nil {
			return err
		}
		if d.Teams, err = s.teams(r); err != nil {
			return err
		}
	}
	d.Pools = slices.DeleteFunc(d.Pools, func(p postgres.AgentPool) bool { return p.ID != d.AgentPool && p.Admit(k.Stack) != nil })
	// Saving must not drop a pool or teams that the user cannot list.
	if d.AgentPool != "" && len(d.Pools) == 0 {
		d.Pools = []postgres.AgentPool{{ID: d.AgentPool, Name: d.AgentPool}}
	}
	for _, id := range d.Rule.Teams {
		if !slices.ContainsFunc(d.Teams, func(t postgres.Team) bool { return t.ID == id }) {
			d.Teams = append(d.Teams, postgres.Team{ID: id, Name: id})
		}
	}
	return k.render("stacksettings", "Settings", d)
}

var settingsLabels = map[string]string{"mode": "execution mode", "tool": "tool", "version": "version", "directory": "working directory",
	"auto_apply": "automatic applies", "allow_destroy": "destroy plans", "drift": "drift checks",
	"required": "required approvals", "no_self_approval": "the ban on self-approval", "teams": "approving teams"}

// settingsFields returns what the settings form submits if nobody edits it.
func settingsFields(k stackPage, x run.Settings, rule gate.ApprovalRule) url.Values {
	fields := url.Values{"mode": {k.Mode}, "tool": {x.Tool}, "version": {x.TerraformVersion}, "directory": {x.WorkingDirectory},
		"required": {strconv.Itoa(rule.Required)}, "teams": rule.Teams}
	if x.AgentPool != "" {
		fields.Set("mode", "agent:"+x.AgentPool)
	}
	for name, on := range map[string]bool{"auto_apply": x.AutoApply, "allow_destroy": x.AllowDestroyPlan, "drift": x.AssessmentsEnabled, "no_self_approval": rule.NoSelfApproval} {
		if on {
			fields.Set(name, "on")
		}
	}
	return fields
}

func (s *server) saveStackSettings(r *request, k stackPage) error {
	stored, storedRule, err := s.control.RunSettings(r.ctx, r.who, k.ID)
	if err != nil {
		return err
	}
	if err := r.checkUnchanged(settingsFields(k, stored, storedRule), settingsLabels); err != nil {
		return err
	}
	required, err := strconv.Atoi(cmp.Or(r.field("required"), "0"))
	if err != nil {
		return problem.New(api.Invalid, "invalid number of approvals: must be a whole number")
	}
	rule := &gate.ApprovalRule{Required: required, Teams: r.PostForm["teams"], NoSelfApproval: r.checked("no_self_approval")}
	if !k.Can(identity.PolicyAdmin) {
		rule = nil // its fields are disabled
	}
	current, err := control.Read(r.ctx, s.control, r.who, (*postgres.View).StackAgentPool, k.ID)
	if err != nil {
		return err
	}
	err = s.control.ChangeRunSettings(r.ctx, r.who, k.ID, rule, func(x *run.Settings) {
		if mode, pool, _ := strings.Cut(r.field("mode"), ":"); mode != k.Mode || pool != current { // an inherited mode stays inherited
			x.ExecutionMode, x.AgentPool = mode, pool
		}
		x.Tool, x.TerraformVersion, x.WorkingDirectory = r.field("tool"), r.field("version"), r.field("directory")
		x.AutoApply, x.AllowDestroyPlan, x.AssessmentsEnabled = r.checked("auto_apply"), r.checked("allow_destroy"), r.checked("drift")
	})
	return k.done(err, "/settings", "Settings saved.")
}

func (s *server) lockStack(r *request, k stackPage) error {
	return k.done(s.control.LockStack(r.ctx, r.who, k.ID, postgres.LockRequest{Reason: r.field("reason")}), "/settings", "Stack locked.")
}

func (s *server) unlockStack(r *request, k stackPage) error {
	return k.done(s.control.BreakLock(r.ctx, r.who, k.ID, r.field("lock"), r.field("reason")), "/settings", "Stack unlocked.")
}

func (s *server) deleteStack(r *request, k stackPage) error {
	if k.Can(identity.StackAdmin) && r.field("name") != k.Name {
		return problem.New(api.Invalid, "the name does not match").WithHint("type %s to delete this stack", k.Name)
	}
	return r.done(control.Change(r.ctx, s.control, r.who, (*postgres.Update).DeleteStack, k.ID, r.checked("force")), "/stacks", "Stack deleted.")
}
