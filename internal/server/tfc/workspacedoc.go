package tfc

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"github.com/hashicorp/jsonapi"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// A workspaceDoc is a stack.
type workspaceDoc struct {
	ID                string               `jsonapi:"primary,workspaces"`
	Name              string               `jsonapi:"attr,name"`
	CreatedAt         time.Time            `jsonapi:"attr,created-at,iso8601"`
	UpdatedAt         time.Time            `jsonapi:"attr,updated-at,iso8601"`
	ExecutionMode     string               `jsonapi:"attr,execution-mode"`
	Operations        bool                 `jsonapi:"attr,operations"`
	SettingOverwrites workspaceOverwrites  `jsonapi:"attr,setting-overwrites"`
	Locked            bool                 `jsonapi:"attr,locked"`
	LockStatus        string               `jsonapi:"attr,assize-lock-status,omitempty"` // only if the request has state.LockStatusHeader
	LockedReason      string               `jsonapi:"attr,locked-reason,omitempty"`
	Source            string               `jsonapi:"attr,source"`
	Actions           workspaceActions     `jsonapi:"attr,actions"`
	Permissions       workspacePermissions `jsonapi:"attr,permissions"`
	ResourceCount     int                  `jsonapi:"attr,resource-count"`
	RunsCount         int                  `jsonapi:"attr,workspace-kpis-runs-count"`
	TagNames          []string             `jsonapi:"attr,tag-names"`
	Settings          workspaceSettings    `jsonapi:"attr,*"`
	Organisation      *organisationDoc     `jsonapi:"relation,organization"`
	Project           *projectDoc          `jsonapi:"relation,project"`
	AgentPool         *agentPoolRef        `jsonapi:"relation,agent-pool"`
	SSHKey            *sshKeyRef           `jsonapi:"relation,ssh-key"`
	EffectiveTags     []*effectiveDoc      `jsonapi:"relation,effective-tag-bindings,omitempty"`
	CurrentRun        *runDoc              `jsonapi:"relation,current-run"`
	LockedBy          *lockedBy            `jsonapi:"polyrelation,locked-by"`
	Variables         []*variableRef       `jsonapi:"relation,vars,omitempty"`
	Configuration     *configurationRef    `jsonapi:"relation,current-configuration-version,omitempty"`
	CurrentState      *stateVersionDoc     `jsonapi:"relation,current-state-version"`
	Outputs           []*workspaceOutput   `jsonapi:"relation,outputs,omitempty"`
}

// A workspaceOutput is a current output, as included in a workspace response.
type workspaceOutput struct {
	ID        string `jsonapi:"primary,workspace-outputs"`
	Name      string `jsonapi:"attr,name"`
	Sensitive bool   `jsonapi:"attr,sensitive"`
	Type      string `jsonapi:"attr,output-type"`
	Value     any    `jsonapi:"attr,value"`
}

// JSONAPILinks returns the workspace's API and web links.
func (d *workspaceDoc) JSONAPILinks() *jsonapi.Links {
	if d.Organisation == nil {
		return &jsonapi.Links{} // the encoder panics on nil
	}
	path := d.Organisation.ID + "/workspaces/" + d.Name
	return &jsonapi.Links{"self": "/api/v2/organizations/" + path, "self-html": "/app/" + path}
}

// workspaceOverwrites record which settings a workspace sets itself rather than inheriting from its
// project.
type workspaceOverwrites struct {
	ExecutionMode bool `json:"execution-mode"`
	AgentPool     bool `json:"agent-pool"`
}

type workspaceActions struct {
	IsDestroyable bool `json:"is-destroyable"`
}

// workspacePermissions are the caller's permissions on a workspace.
type workspacePermissions struct {
	CanDestroy           bool  `json:"can-destroy"`
	CanForceDelete       *bool `json:"can-force-delete,omitempty"`
	CanForceUnlock       bool  `json:"can-force-unlock"`
	CanLock              bool  `json:"can-lock"`
	CanManageRunTasks    bool  `json:"can-manage-run-tasks"`
	CanQueueApply        bool  `json:"can-queue-apply"`
	CanQueueDestroy      bool  `json:"can-queue-destroy"`
	CanQueueRun          bool  `json:"can-queue-run"`
	CanReadSettings      bool  `json:"can-read-settings"`
	CanReadStateOutputs  bool  `json:"can-read-state-outputs"`
	CanReadStateVersions bool  `json:"can-read-state-versions"`
	CanReadVariable      bool  `json:"can-read-variable"`
	CanUnlock            bool  `json:"can-unlock"`
	CanUpdate            bool  `json:"can-update"`
	CanUpdateVariable    bool  `json:"can-update-variable"`
}

func newWorkspacePermissions(grants []identity.Grant, o postgres.Organisation, s postgres.Stack) workspacePermissions {
	may := func(p identity.Permission) bool {
		return identity.Allowed(grants, p, identity.Scope{Organisation: s.Organisation, Project: s.Project, Stack: s.ID})
	}
	admin, deletes := may(identity.StackAdmin), may(identity.StackDelete)
	return workspacePermissions{
		CanDestroy: deletes, CanForceDelete: new(deletes && o.MayForceDelete(grants)), CanUpdate: admin, CanForceUnlock: may(identity.StateForceUnlock),
		CanLock: may(identity.StateLock), CanUnlock: may(identity.StateLock), CanManageRunTasks: admin,
		CanQueueRun: may(identity.RunPlan), CanQueueApply: may(identity.RunApply), CanQueueDestroy: may(identity.RunApply),
		CanReadSettings: may(identity.StackRead), CanReadStateVersions: may(identity.StateRead), CanReadStateOutputs: may(identity.StateOutputs),
		CanReadVariable: may(identity.VariableRead), CanUpdateVariable: may(identity.VariableWrite),
	}
}

// A workspaceContext holds the data shared by the workspace documents of one organisation.
type workspaceContext struct {
	home         postgres.Organisation
	organisation *organisationDoc
	grants       []identity.Grant
	projects     map[string]*projectDoc // by id
}

// workspaceContext loads the data shared by an organisation's workspace documents.
func (r *request) workspaceContext(v *postgres.View, o postgres.Organisation) (*workspaceContext, error) {
	grants, err := v.OwnGrants(r.Context(), r.who)
	if err != nil {
		return nil, err
	}
	doc, err := newOrganisationDoc(o, grants)
	return &workspaceContext{home: o, organisation: doc, grants: grants, projects: map[string]*projectDoc{}}, err
}

// projectDocument returns a project's document, cached after the first call.
func (sh *workspaceContext) projectDocument(p postgres.Project) (_ *projectDoc, err error) {
	if sh.projects[p.ID] == nil {
		sh.projects[p.ID], err = newProjectDoc(p, sh.home)
	}
	return sh.projects[p.ID], err
}

// workspaceDoc builds a stack's workspace document.
func (r *request) workspaceDoc(v *postgres.View, s postgres.Stack) (*workspaceDoc, error) {
	o, err := v.HomeOf(r.Context(), r.who, s.Organisation)
	if err != nil {
		return nil, err
	}
	docs, err := r.workspaceDocs(v, o, []postgres.Stack{s})
	if err != nil {
		return nil, err
	}
	return docs[0], r.includeVariables(v, docs[0])
}

// workspaceDocs builds the workspace documents for stacks of one organisation.
func (r *request) workspaceDocs(v *postgres.View, o postgres.Organisation, stacks []postgres.Stack) ([]*workspaceDoc, error) {
	sh, err := r.workspaceContext(v, o)
	if err != nil {
		return nil, err
	}
	var docs []*workspaceDoc
	for _, s := range stacks {
		d, err := sh.workspaceDoc(s)
		if err != nil {
			return nil, err
		}
		if s.State != nil {
			d.CurrentState, d.ResourceCount = r.newStateVersionDoc(*s.State), s.State.Resources
		}
		if slices.Contains(r.includedRelations(), "effective_tag_bindings") {
			d.EffectiveTags = newEffectiveDocs(s.Tags, s.ID, s.Above)
		}
		docs = append(docs, d)
	}
	return docs, r.addCurrentRuns(v, o.ID, docs)
}

// workspaceDoc builds a workspace document from only the stack and the shared data in sh.
func (sh *workspaceContext) workspaceDoc(s postgres.Stack) (*workspaceDoc, error) {
	w, err := settingsOf(s)
	if err != nil {
		return nil, err
	}
	p, err := sh.projectDocument(s.Above)
	if err != nil {
		return nil, err
	}
	own := w.ExecutionMode != ""
	d := &workspaceDoc{ID: s.ID, Name: s.Name, CreatedAt: s.Created, UpdatedAt: s.Updated, Source: "tfe-api",
		ExecutionMode: w.ExecutionMode, AgentPool: newAgentPoolRef(w.AgentPool), SettingOverwrites: workspaceOverwrites{own, own},
		Actions: workspaceActions{IsDestroyable: w.AllowDestroyPlan}, Permissions: newWorkspacePermissions(sh.grants, sh.home, s),
		TagNames: []string{}, Settings: w, Organisation: sh.organisation, Project: p,
		SSHKey: newSSHKeyRef(w.SSHKey), Locked: s.Lock != nil, LockedBy: newLockedBy(s.Lock)}
	if s.Lock != nil {
		d.LockedReason = s.Lock.Reason
	}
	for _, t := range listFlatTags(s.Tags) {
		d.TagNames = append(d.TagNames, t.Key)
	}
	if !own {
		mode, err := inheritedMode(sh.home, s.Above)
		if err != nil {
			return nil, err
		}
		d.ExecutionMode, d.AgentPool = cmp.Or(mode, run.ModeLocal), p.DefaultAgentPool
	}
	d.Operations = d.ExecutionMode != run.ModeLocal
	return d, nil
}

// inheritedMode returns the execution mode that a project or its organisation sets, or "".
// It must agree with the SQL view stack_modes.
func inheritedMode(o postgres.Organisation, p postgres.Project) (string, error) {
	var project projectSettings
	organisation, err := organisationSettingsOf(o)
	if err == nil {
		err = json.Unmarshal(p.Settings, &project)
	}
	return cmp.Or(project.DefaultExecutionMode, organisation.DefaultExecutionMode), err
}
