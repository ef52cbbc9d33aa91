// Package workload decides which cloud identities a remote run gets, and describes their
// token claims, trust policies and provider settings (docs/guides/cloud-credentials.md).
package workload

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// The clouds for which a run can get workload identity tokens.
const (
	AWS   = "aws"
	Azure = "azure"
	GCP   = "gcp"
	Vault = "vault" // only with TFC_ variables
)

// TokenLifetimeMax limits the lifetime of every token, and therefore how long a retired signing key must stay published.
const TokenLifetimeMax = 24 * time.Hour

// A Phase is a part of a run, such as the plan or the apply. It selects one of the cloud identities of a [Source].
type Phase string

// The phases of a run for which tokens are issued, from least to most trusted.
const (
	Speculative Phase = "speculative"
	Plan        Phase = "plan"
	Apply       Phase = "apply"
)

// PhaseOf returns the phase that a run is entitled to now. A pull request's plan is speculative even
// if it can be applied later, because its code has not been approved yet.
func PhaseOf(r *run.Remote) Phase {
	switch {
	case r.Granted != nil:
		return Apply
	case r.Rollout != nil && (r.Rollout.Mode == "apply" || r.Rollout.Mode == "drift"):
		return Plan // The plan is not speculative, because its commit has passed the apply gate or is on the default branch.
	case r.Rollout != nil, r.Request.PlanOnly && r.Request.Commit != "":
		return Speculative
	}
	return Plan
}

// A Path names a stack. With empty parts, it names all stacks of a project or organisation.
type Path struct{ Organisation, Project, Stack string }

// String returns the path as it appears in a token's subject. Names cannot contain ":" or "*", so no
// stack can imitate another path.
func (p Path) String() string {
	return "organization:" + p.Organisation + ":project:" + cmp.Or(p.Project, "*") + ":workspace:" + cmp.Or(p.Stack, "*")
}

// subjectClaim returns a token's sub claim. A speculative plan's claim has a prefix, which keeps it from matching the
// common trust policies that end in "run_phase:*".
func (p Path) subjectClaim(phase Phase) string {
	subject := p.String() + ":run_phase:" + string(phase)
	if phase == Speculative {
		return "speculative:" + subject
	}
	return subject
}

// A Holder is the run that a token is issued to.
type Holder struct {
	Names, IDs Path
	Run        string
	Phase      Phase
}

// A Source is one cloud provider configuration that a run gets tokens for. It comes from a credential
// profile or from TFC_ variables.
type Source struct {
	Cloud, Alias     string
	Identities       map[Phase]string // a missing phase gets no token
	Audience         string           // "" for the cloud's default
	Tenant, Provider string
	Vault            *attempt.VaultServer // set only for Vault
	Profile          *Profile             // nil if TFC_ variables, and not a profile, configure these credentials
}

// ProviderAudience returns how Google Cloud refers to the workload identity provider.
func (s Source) ProviderAudience() string { return "//iam.googleapis.com/" + s.Provider }

func (s Source) audienceClaim() string {
	defaults := map[string]string{AWS: "aws.workload.identity", Azure: "api://AzureADTokenExchange", GCP: s.ProviderAudience(), Vault: "vault.workload.identity"}
	return cmp.Or(s.Audience, defaults[s.Cloud])
}

// Claims returns a token's claims, except its issuer, ID and times.
func (s Source) Claims(h Holder) map[string]any {
	claims := map[string]any{"aud": s.audienceClaim(), "sub": h.Names.subjectClaim(h.Phase), "assize_run": h.Run}
	if s.Profile != nil {
		claims["assize_profile"] = s.Profile.phaseClaim(h.Phase)
		// For Azure, the sub claim names the profile's whole scope instead of the run's stack, because Azure's
		// federated credentials have no wildcards, and an identity can have only 20 subjects.
		if s.Cloud == Azure {
			claims["sub"] = s.Profile.Names.subjectClaim(h.Phase)
		}
	}
	prefix := "terraform_"
	// A speculative run's claims start with speculative_ instead of terraform_. Otherwise a trust policy that checks
	// only the stack's ID would accept the run's token.
	if h.Phase == Speculative {
		prefix = "speculative_"
	}
	for name, value := range map[string]string{
		"organization_id": h.IDs.Organisation, "organization_name": h.Names.Organisation,
		"project_id": h.IDs.Project, "project_name": h.Names.Project,
		"workspace_id": h.IDs.Stack, "workspace_name": h.Names.Stack, "full_workspace": h.Names.String(),
		// The claim run_id spells the run's ID with a hyphen, as the variable TFC_RUN_ID does.
		"run_phase": string(h.Phase), "run_id": strings.Replace(h.Run, "_", "-", 1),
	} {
		claims[prefix+name] = cmp.Or(value, "*")
	}
	return claims
}

// DescribeToken names the claims of a signed token that a trust policy checks, for an error message.
func DescribeToken(token string) string {
	var claims struct{ Iss, Aud, Sub string }
	_, rest, _ := strings.Cut(token, ".")
	payload, _, _ := strings.Cut(rest, ".")
	if err := json.NewDecoder(base64.NewDecoder(base64.RawURLEncoding, strings.NewReader(payload))).Decode(&claims); err != nil {
		return "the run's token"
	}
	return fmt.Sprintf("the issuer %s, the audience %s and the subject %s", claims.Iss, claims.Aud, claims.Sub)
}
