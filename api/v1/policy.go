package v1

import (
	"io"
	"time"

	"github.com/assize-iac/assize/api"
)

// A PolicySet is a named series of policy versions.
type PolicySet struct {
	ID          string    `json:"id"`
	Name        string    `json:"name"`
	Latest      int       `json:"latest" doc:"number of the newest published version, or 0"`
	Attachments int       `json:"attachments"`
	Created     time.Time `json:"created"`
}

// The statuses of a [PolicyVersion].
const (
	PolicyPending   = "pending"
	PolicyPublished = "published"
	PolicyFailed    = "failed"
)

// A PolicyVersion is one upload to a policy set. It never changes after its build.
type PolicyVersion struct {
	ID           string    `json:"id"`
	Set          string    `json:"policy_set_id"`
	SetName      string    `json:"policy_set"`
	Number       int       `json:"number"`
	Status       string    `json:"status" doc:"pending, published or failed"`
	SourceDigest string    `json:"source_digest"`
	CreatedBy    string    `json:"created_by"`
	Created      time.Time `json:"created"`
	PolicyBuild
}

// A PolicyBuild is the result of compiling and testing a version.
type PolicyBuild struct {
	BundleDigest string        `json:"bundle_digest,omitempty"`
	TestsDigest  string        `json:"tests_digest,omitempty"`
	Policies     []BuiltPolicy `json:"policies,omitempty"`
	FailureCode  string        `json:"failure_code,omitempty" doc:"invalid_source, compile_failed, tests_failed or timeout"`
	Error        string        `json:"error,omitempty"`
	Hint         string        `json:"hint,omitempty"`
}

// A BuiltPolicy is one policy of a published version.
type BuiltPolicy struct {
	Path      string        `json:"path"`
	Language  api.Language  `json:"language"`
	Digest    string        `json:"digest"`
	Evaluator string        `json:"evaluator"`
	Contract  *api.Contract `json:"contract,omitempty"`
	Tests     int           `json:"tests" doc:"number of fixtures and Rego tests that passed"`

	CheckStage string `json:"check_stage,omitempty" doc:"before_plan or after_plan, if it is a check"`
}

// A PolicyAttachment applies one version to an organisation, project or stack.
type PolicyAttachment struct {
	ID                 string          `json:"id"`
	Set                string          `json:"policy_set_id"`
	SetName            string          `json:"policy_set"`
	Version            string          `json:"policy_version_id"`
	Number             int             `json:"number" doc:"of the version"`
	Scope              string          `json:"scope" doc:"organisation, project or stack"`
	Target             string          `json:"target_id"`
	TargetName         string          `json:"target"`
	Enforcement        api.Enforcement `json:"enforcement_mode"`
	ForbidAutoOverride bool            `json:"forbid_auto_override" doc:"has no effect: -auto-approve never overrides"`
	Created            time.Time       `json:"created"`
	Warning            string          `json:"warning,omitempty" doc:"names covered stacks that are not in remote mode, where nothing is enforced"`
}

// AttachmentOptions are the settings of a new attachment.
type AttachmentOptions struct {
	Set                string          `json:"policy_set_id,omitempty" doc:"if given, must be the version's set"`
	Version            string          `json:"policy_version_id"`
	Enforcement        api.Enforcement `json:"enforcement_mode" doc:"advisory, soft_mandatory or hard_mandatory"`
	ForbidAutoOverride bool            `json:"forbid_auto_override,omitzero" doc:"has no effect: -auto-approve never overrides"`
	Replace            bool            `json:"replace,omitzero" doc:"atomically replace the set's attachment to the same target"`
}

// An AppliedPolicy is a policy that covers a stack, or that a run has snapshotted.
type AppliedPolicy struct {
	Name               string          `json:"name"`
	Kind               string          `json:"kind" doc:"published, or opa or sentinel for a policy from /api/v2"`
	Scope              string          `json:"scope"`
	Set                string          `json:"policy_set_id"`
	Version            string          `json:"policy_version_id"`
	Number             int             `json:"number,omitzero"`
	Attachment         string          `json:"attachment_id,omitempty"`
	BundleDigest       string          `json:"bundle_digest"`
	Enforcement        api.Enforcement `json:"enforcement_mode"`
	ForbidAutoOverride bool            `json:"forbid_auto_override" doc:"has no effect: -auto-approve never overrides"`
}

// StackPolicies are the policies that a new run of a stack would get.
type StackPolicies struct {
	Policies []AppliedPolicy `json:"policies"`
	Warning  string          `json:"warning,omitempty" doc:"set if the stack is not in remote mode, so that they are not enforced"`
}

// A LocalStack is a stack in local execution mode, whose plans the server never sees.
type LocalStack struct {
	ID         string `json:"id"`
	Project    string `json:"project" doc:"id of the project"`
	Name       string `json:"name"`
	Chosen     bool   `json:"chosen" doc:"a user has chosen local mode; otherwise the stack refuses applies"`
	Protection string `json:"protection" doc:"describes a mandatory policy set or the approvals that the server cannot enforce"`
}

// UnenforcedStacks are the local stacks that a mandatory policy or required approvals cover.
type UnenforcedStacks struct {
	Items []LocalStack `json:"items"`
}

// ListUnenforcedStacks gets an organisation's [UnenforcedStacks].
type ListUnenforcedStacks struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
}

// Route returns the method and path.
func (ListUnenforcedStacks) Route() string {
	return "GET /v1/organisations/{organisation}/unenforced-stacks"
}

// RunPolicy is the policy snapshot of a run, with its stored results.
type RunPolicy struct {
	Status            string         `json:"status" doc:"none, pending, passed, soft_failed, overridden, hard_failed or errored"`
	PlanDigest        string         `json:"plan_digest,omitempty"`
	CompositionDigest string         `json:"composition_digest,omitempty"`
	Results           []PolicyResult `json:"results"`
	Overrides         []api.Override `json:"overrides"`
}

// A PolicyResult is one policy of a run. It has no verdict until the plan is evaluated.
type PolicyResult struct {
	AppliedPolicy
	ResultDigest string        `json:"policy_result_digest,omitempty"`
	Verdict      *api.Verdict  `json:"verdict,omitempty"`
	Findings     []api.Finding `json:"findings"`
}

// CreatePolicySet creates an empty policy set.
type CreatePolicySet struct {
	Organisation   string `path:"organisation" json:"-" doc:"name of the organisation"`
	IdempotencyKey string `header:"Idempotency-Key" json:"-" doc:"makes the request safe to repeat for 24 hours"`
	Name           string `json:"name" doc:"1 to 90 letters, digits, - and _"`
}

// Route returns the method and path.
func (CreatePolicySet) Route() string { return "POST /v1/organisations/{organisation}/policy-sets" }

// ListPolicySets lists policy sets by name.
type ListPolicySets struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Paging
}

// Route returns the method and path.
func (ListPolicySets) Route() string { return "GET /v1/organisations/{organisation}/policy-sets" }

// DeletePolicySet deletes a policy set that is not attached.
type DeletePolicySet struct {
	Set            string `path:"set" json:"-" doc:"id of the policy set"`
	IdempotencyKey string `header:"Idempotency-Key" json:"-" doc:"makes the request safe to repeat for 24 hours"`
}

// Route returns the method and path.
func (DeletePolicySet) Route() string { return "DELETE /v1/policy-sets/{set}" }

// PublishPolicyVersion uploads the source of a new version.
type PublishPolicyVersion struct {
	Set            string    `path:"set" json:"-" doc:"id of the policy set"`
	IdempotencyKey string    `header:"Idempotency-Key" json:"-" doc:"makes the request safe to repeat for 24 hours"`
	Size           int64     `header:"Content-Length" json:"-" max:"9007199254740991" doc:"set by the HTTP client"`
	Source         io.Reader `stream:"application/gzip" json:"-" doc:"a .tar.gz of at most 100 MiB; see docs/guides/policy-sets.md"`
}

// Route returns the method and path.
func (PublishPolicyVersion) Route() string { return "POST /v1/policy-sets/{set}/versions" }

// ListPolicyVersions lists a set's versions, newest first.
type ListPolicyVersions struct {
	Set string `path:"set" json:"-" doc:"id of the policy set"`
	Paging
}

// Route returns the method and path.
func (ListPolicyVersions) Route() string { return "GET /v1/policy-sets/{set}/versions" }

// ShowPolicyVersion gets one version.
type ShowPolicyVersion struct {
	Version string `path:"version" json:"-" doc:"id of the policy version"`
}

// Route returns the method and path.
func (ShowPolicyVersion) Route() string { return "GET /v1/policy-versions/{version}" }

// DownloadPolicyArtifact gets a version's source or test results.
type DownloadPolicyArtifact struct {
	Version string `path:"version" json:"-" doc:"id of the policy version"`
	Name    string `path:"name" json:"-" doc:"source or tests"`
}

// Route returns the method and path.
func (DownloadPolicyArtifact) Route() string {
	return "GET /v1/policy-versions/{version}/artifacts/{name}"
}

// ReplayPolicyVersion evaluates a version against stored plans, newest first.
type ReplayPolicyVersion struct {
	Version string `path:"version" json:"-" doc:"id of the policy version"`
	Stack   string `query:"stack" json:"-" doc:"id of a stack; omit for the whole organisation"`
	Paging
}

// Route returns the method and path.
func (ReplayPolicyVersion) Route() string { return "GET /v1/policy-versions/{version}/replay" }

// AttachPolicy attaches a version to an organisation or project.
type AttachPolicy struct {
	Organisation   string `path:"organisation" json:"-" doc:"name of the organisation"`
	IdempotencyKey string `header:"Idempotency-Key" json:"-" doc:"makes the request safe to repeat for 24 hours"`
	Project        string `json:"project,omitempty" doc:"id of a project; omit for the whole organisation"`
	AttachmentOptions
}

// Route returns the method and path.
func (AttachPolicy) Route() string { return "POST /v1/organisations/{organisation}/policy-attachments" }

// AttachStackPolicy attaches a version to a stack.
type AttachStackPolicy struct {
	Stack          string `path:"stack" json:"-" doc:"id of the stack"`
	IdempotencyKey string `header:"Idempotency-Key" json:"-" doc:"makes the request safe to repeat for 24 hours"`
	AttachmentOptions
}

// Route returns the method and path.
func (AttachStackPolicy) Route() string { return "POST /v1/stacks/{stack}/policy-attachments" }

// ListPolicyAttachments lists the attachments in an organisation.
type ListPolicyAttachments struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Project      string `query:"project" json:"-" doc:"only those that cover this project or one of its stacks"`
	Paging
}

// Route returns the method and path.
func (ListPolicyAttachments) Route() string {
	return "GET /v1/organisations/{organisation}/policy-attachments"
}

// ListStackPolicyAttachments lists a stack's attachments, including inherited ones.
type ListStackPolicyAttachments struct {
	Stack string `path:"stack" json:"-" doc:"id of the stack"`
	Paging
}

// Route returns the method and path.
func (ListStackPolicyAttachments) Route() string { return "GET /v1/stacks/{stack}/policy-attachments" }

// DetachPolicy removes an attachment.
type DetachPolicy struct {
	Attachment     string `path:"attachment" json:"-" doc:"id of the attachment"`
	IdempotencyKey string `header:"Idempotency-Key" json:"-" doc:"makes the request safe to repeat for 24 hours"`
}

// Route returns the method and path.
func (DetachPolicy) Route() string { return "DELETE /v1/policy-attachments/{attachment}" }

// ShowStackPolicies gets the policies that cover a stack.
type ShowStackPolicies struct {
	Stack string `path:"stack" json:"-" doc:"id of the stack"`
}

// Route returns the method and path.
func (ShowStackPolicies) Route() string { return "GET /v1/stacks/{stack}/policies" }

// ShowRunPolicy gets a run's policy results.
type ShowRunPolicy struct {
	Run string `path:"run" json:"-" doc:"id of the run"`
}

// Route returns the method and path.
func (ShowRunPolicy) Route() string { return "GET /v1/runs/{run}/policy" }
