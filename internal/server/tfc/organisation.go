package tfc

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func organisationRoutes() []route {
	return []route{
		{pattern: "GET /api/v2/organizations", do: listOrganisations},
		{pattern: "POST /api/v2/organizations", do: createOrganisation},
		{pattern: "GET /api/v2/organizations/{organisation}", do: readOrganisation},
		{pattern: "PATCH /api/v2/organizations/{organisation}", do: updateOrganisation},
		{pattern: "DELETE /api/v2/organizations/{organisation}", do: deleteOrganisation},
		{pattern: "GET /api/v2/organizations/{organisation}/entitlement-set", do: readEntitlements},
	}
}

// An organisationDoc is an organisation. Its id is its name.
type organisationDoc struct {
	ID                   string                  `jsonapi:"primary,organizations"`
	Name                 string                  `jsonapi:"attr,name"`
	ExternalID           string                  `jsonapi:"attr,external-id"`
	CreatedAt            time.Time               `jsonapi:"attr,created-at,iso8601"`
	DefaultExecutionMode string                  `jsonapi:"attr,default-execution-mode"`
	TestableCount        int                     `jsonapi:"attr,remaining-testable-count"`
	Permissions          organisationPermissions `jsonapi:"attr,permissions"`
	Settings             organisationSettings    `jsonapi:"attr,*"`
	DefaultProject       *projectDoc             `jsonapi:"relation,default-project"`
	DefaultAgentPool     *agentPoolRef           `jsonapi:"relation,default-agent-pool"`
}

// organisationSettings are an organisation's client-editable settings. docs/reference/protocol.md
// lists those that take effect.
type organisationSettings struct {
	Email                            string  `json:"email"`
	AssessmentsEnforced              bool    `json:"assessments-enforced"`
	CollaboratorAuthPolicy           string  `json:"collaborator-auth-policy"`
	CostEstimationEnabled            bool    `json:"cost-estimation-enabled"`
	DefaultExecutionMode             string  `json:"default-execution-mode,omitempty"`
	DefaultAgentPool                 string  `json:"default-agent-pool-id,omitempty"`
	OwnersTeamSAMLRoleID             *string `json:"owners-team-saml-role-id"`
	SessionRemember                  *int    `json:"session-remember"`
	SessionTimeout                   *int    `json:"session-timeout"`
	SendPassingStatuses              bool    `json:"send-passing-statuses-for-untriggered-speculative-plans"`
	AggregatedCommitStatusEnabled    bool    `json:"aggregated-commit-status-enabled"`
	SpeculativePlanManagementEnabled bool    `json:"speculative-plan-management-enabled"`
	AllowForceDeleteWorkspaces       bool    `json:"allow-force-delete-workspaces"`
	StacksEnabled                    bool    `json:"stacks-enabled"`
	RegistryMonorepoSupportEnabled   bool    `json:"registry-monorepo-support-enabled"`
	UserTokensEnabled                bool    `json:"user-tokens-enabled"`
	MaxTTLEnabled                    bool    `json:"max-ttl-enabled"`
	EnforceHYOK                      bool    `json:"enforce-hyok"`
}

// organisationSettingsOf returns an organisation's settings, with defaults for unset ones.
func organisationSettingsOf(o postgres.Organisation) (organisationSettings, error) {
	s := organisationSettings{CollaboratorAuthPolicy: "password", SpeculativePlanManagementEnabled: true, AllowForceDeleteWorkspaces: true}
	err := json.Unmarshal(o.Settings, &s)
	s.UserTokensEnabled = o.UserTokens
	return s, err
}

// organisationPermissions are the caller's permissions in an organisation.
type organisationPermissions struct {
	CreateTeam          bool `json:"can-create-team"`
	CreateWorkspace     bool `json:"can-create-workspace"`
	CreateProject       bool `json:"can-create-project"`
	Destroy             bool `json:"can-destroy"`
	ManageAuditing      bool `json:"can-manage-auditing"`
	ManageNoCodeModules bool `json:"can-manage-no-code-modules"`
	DeployNoCodeModules bool `json:"can-deploy-no-code-modules"`
	ManageRunTasks      bool `json:"can-manage-run-tasks"`
	Traverse            bool `json:"can-traverse"`
	Update              bool `json:"can-update"`
	UpdateAPIToken      bool `json:"can-update-api-token"`
	UpdateOAuth         bool `json:"can-update-oauth"`
	UpdateSentinel      bool `json:"can-update-sentinel"`
	CreateMigration     bool `json:"can-create-workspace-migration"`
	EnableStacks        bool `json:"can-enable-stacks"`
	UpdateHYOK          bool `json:"can-update-hyok-configuration"`
	ViewHYOK            bool `json:"can-view-hyok-feature-info"`
}

func newOrganisationPermissions(grants []identity.Grant, o postgres.Organisation) organisationPermissions {
	may := func(p identity.Permission) bool {
		return identity.Allowed(grants, p, identity.Scope{Organisation: o.ID})
	}
	return organisationPermissions{
		CreateTeam: may(identity.TeamAdmin), CreateWorkspace: may(identity.StackCreateDefault), CreateProject: may(identity.ProjectAdmin),
		Destroy: may(identity.OrganisationAdmin), ManageAuditing: may(identity.AuditRead),
		ManageNoCodeModules: may(identity.OrganisationAdmin), DeployNoCodeModules: may(identity.OrganisationAdmin),
		ManageRunTasks: may(identity.PolicyAdmin), Traverse: may(identity.OrganisationRead), Update: may(identity.OrganisationAdmin),
		UpdateAPIToken: may(identity.TokenAdmin), UpdateOAuth: may(identity.ForgeAdmin), UpdateSentinel: may(identity.PolicyAdmin),
		CreateMigration: may(identity.StackCreateDefault), EnableStacks: may(identity.OrganisationAdmin),
	}
}

// An agentPoolRef points to a pool of agents.
type agentPoolRef struct {
	ID string `jsonapi:"primary,agent-pools"`
}

func newAgentPoolRef(id string) *agentPoolRef {
	if id == "" {
		return nil
	}
	return &agentPoolRef{ID: id}
}

// newOrganisationDoc builds an organisation's document for a caller with these grants. Without an
// organisation-wide role, only the name is shown.
func newOrganisationDoc(o postgres.Organisation, grants []identity.Grant) (*organisationDoc, error) {
	if !identity.Allowed(grants, identity.OrganisationRead, identity.Scope{Organisation: o.ID}) {
		return &organisationDoc{ID: o.Name, Name: o.Name, CreatedAt: o.Created}, nil
	}
	s, err := organisationSettingsOf(o)
	if err != nil {
		return nil, err
	}
	d := &organisationDoc{ID: o.Name, Name: o.Name, ExternalID: o.ID, CreatedAt: o.Created, DefaultExecutionMode: s.DefaultExecutionMode,
		TestableCount: testableCount, Permissions: newOrganisationPermissions(grants, o), Settings: s,
		DefaultProject: &projectDoc{ID: o.Project}, DefaultAgentPool: newAgentPoolRef(s.DefaultAgentPool)}
	if d.DefaultExecutionMode == "" {
		d.DefaultExecutionMode = run.ModeRemote // the default that clients expect
	}
	return d, nil
}

// testableCount is the reported number of modules that may still have tests. It is not enforced.
const testableCount = 1000

// organisationDoc builds an organisation's document, with the full project if the client includes
// it.
func (r *request) organisationDoc(v *postgres.View, o postgres.Organisation) (*organisationDoc, error) {
	grants, err := v.OwnGrants(r.Context(), r.who)
	if err != nil {
		return nil, err
	}
	d, err := newOrganisationDoc(o, grants)
	if err != nil || !slices.Contains(r.includedRelations(), "default_project") {
		return d, err
	}
	p, err := v.Project(r.Context(), r.who, o.Project)
	if err != nil {
		return nil, err
	}
	d.DefaultProject, err = newProjectDoc(p, o)
	return d, err
}

func listOrganisations(r *request) (apiResponse, error) {
	p := r.parsePaging()
	docs := []*organisationDoc{}
	err := r.view(func(v *postgres.View) error {
		docs = docs[:0]
		all, err := v.Organisations(r.Context(), r.who)
		if err != nil {
			return err
		}
		for _, o := range all {
			d, err := r.organisationDoc(v, o)
			if err != nil {
				return err
			}
			if containsFold(d.Name, r.URL.Query().Get("q")) || containsFold(d.Settings.Email, r.URL.Query().Get("q")) {
				docs = append(docs, d)
			}
		}
		return nil
	})
	return pageResponse(slicePage(docs, &p), p), err
}

// containsFold reports whether text contains part, ignoring case.
func containsFold(text, part string) bool {
	return strings.Contains(strings.ToLower(text), strings.ToLower(part))
}

// An organisationChange is a requested update to an organisation.
type organisationChange struct {
	ID               string        `jsonapi:"primary,organizations"`
	Name             *string       `jsonapi:"attr,name"`
	DefaultAgentPool *agentPoolRef `jsonapi:"relation,default-agent-pool"`
	settings         change
}

func (r *request) organisationChange() (organisationChange, error) {
	var c organisationChange
	var err error
	c.settings, err = r.decodeChange(&c)
	return c, err
}

// applyTo changes an organisation, and returns its resulting execution mode and agent pool.
func (c organisationChange) applyTo(o *postgres.Organisation) (execution, error) {
	if c.Name != nil {
		o.Name = *c.Name
	}
	s, err := organisationSettingsOf(*o)
	if err != nil {
		return execution{}, err
	}
	had := s.DefaultAgentPool
	s.DefaultAgentPool = ""
	if err := c.settings.applyTo(&s); err != nil {
		return execution{}, err
	}
	if c.DefaultAgentPool != nil {
		s.DefaultAgentPool = c.DefaultAgentPool.ID
	}
	e := execution{s.DefaultExecutionMode, s.DefaultAgentPool}.keepPool(had)
	s.DefaultAgentPool = e.pool
	o.UserTokens = s.UserTokensEnabled
	o.Settings, err = json.Marshal(s)
	return e, err
}

// An execution is an execution mode and its agent pool.
type execution struct{ mode, pool string }

// keepPool returns e with the previous agent pool, had, if e selects agent mode but names no pool.
func (e execution) keepPool(had string) execution {
	if e.mode == run.ModeAgent && e.pool == "" {
		e.pool = had
	}
	return e
}

func createOrganisation(r *request) (apiResponse, error) {
	c, err := r.organisationChange()
	if err != nil {
		return apiResponse{}, err
	}
	var doc *organisationDoc
	err = r.update(func(u *postgres.Update) error {
		name := ""
		if c.Name != nil {
			name = *c.Name
		}
		o, err := u.CreateOrganisation(r.Context(), r.who, name)
		if err != nil {
			return err
		}
		doc, err = r.changeOrganisation(u, o, c)
		return err
	})
	return createdResponse(doc), err
}

func (r *request) changeOrganisation(u *postgres.Update, o postgres.Organisation, c organisationChange) (*organisationDoc, error) {
	e, err := c.applyTo(&o)
	if err != nil {
		return nil, err
	}
	if err := control.CheckExecution(r.Context(), &u.View, r.who, o.ID, e.mode, e.pool); err != nil {
		return nil, err
	}
	if err := u.ChangeOrganisation(r.Context(), r.who, o); err != nil {
		return nil, err
	}
	return r.organisationDoc(&u.View, o)
}

func readOrganisation(r *request) (apiResponse, error) {
	var doc *organisationDoc
	err := r.view(func(v *postgres.View) error {
		o, err := r.organisationFromPath(v)
		if err != nil {
			return err
		}
		doc, err = r.organisationDoc(v, o)
		return err
	})
	return okResponse(doc), err
}

func updateOrganisation(r *request) (apiResponse, error) {
	c, err := r.organisationChange()
	if err != nil {
		return apiResponse{}, err
	}
	var doc *organisationDoc
	err = r.update(func(u *postgres.Update) error {
		o, err := r.organisationFromPath(&u.View)
		if err != nil {
			return err
		}
		doc, err = r.changeOrganisation(u, o, c)
		return err
	})
	return okResponse(doc), err
}

func deleteOrganisation(r *request) (apiResponse, error) {
	return noContent(), r.update(func(u *postgres.Update) error {
		o, err := r.organisationFromPath(&u.View)
		if err != nil {
			return err
		}
		return u.DeleteOrganisation(r.Context(), r.who, o.ID)
	})
}

// An entitlementDoc lists the features that an organisation may use: all of them.
type entitlementDoc struct {
	ID                    string `jsonapi:"primary,entitlement-sets"`
	Agents                bool   `jsonapi:"attr,agents"`
	AuditLogging          bool   `jsonapi:"attr,audit-logging"`
	CostEstimation        bool   `jsonapi:"attr,cost-estimation"`
	Operations            bool   `jsonapi:"attr,operations"`
	PrivateModuleRegistry bool   `jsonapi:"attr,private-module-registry"`
	RunTasks              bool   `jsonapi:"attr,run-tasks"`
	SSO                   bool   `jsonapi:"attr,sso"`
	Sentinel              bool   `jsonapi:"attr,sentinel"`
	StateStorage          bool   `jsonapi:"attr,state-storage"`
	Teams                 bool   `jsonapi:"attr,teams"`
	VCSIntegrations       bool   `jsonapi:"attr,vcs-integrations"`
}

func readEntitlements(r *request) (apiResponse, error) {
	var doc *entitlementDoc
	err := r.view(func(v *postgres.View) error {
		o, err := r.memberOrganisation(v)
		doc = &entitlementDoc{ID: o.ID, Agents: true, AuditLogging: true, Operations: true, PrivateModuleRegistry: true, SSO: true, StateStorage: true, Teams: true}
		return err
	})
	return okResponse(doc), err
}
