package workload

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Profile is a stored credential profile.
type Profile struct {
	ID, Organisation string
	v1.CredentialSettings
	Names    Path   // the names of the organisation, project and stack that the profile covers
	Verified string // the fingerprint that passed verification, or ""
}

// Fingerprint returns a digest of every setting that the profile's verification depends on. Changing any of these settings
// makes the profile unverified again.
func (p Profile) Fingerprint(issuer string) string {
	parts := []string{issuer, p.ID, p.Names.String(), p.Cloud, p.Alias, p.Plan, p.Apply, p.Speculative, p.Tenant, p.Provider}
	return fmt.Sprintf("%x", sha256.Sum256([]byte(strings.Join(parts, "\n"))))
}

func (p Profile) phaseClaim(phase Phase) string { return p.ID + "-" + string(phase) }

// Source returns the profile's provider configuration.
func (p Profile) Source() Source {
	s := Source{Cloud: p.Cloud, Alias: p.Alias, Tenant: p.Tenant, Provider: p.Provider, Profile: &p, Identities: map[Phase]string{Plan: p.Plan, Apply: p.Apply}}
	if p.Speculative != "" {
		s.Identities[Speculative] = p.Speculative
	}
	return s
}

// Narrowest returns the most specific credential profile for each cloud and alias, given all profiles that cover one
// stack.
func Narrowest(covering []Profile) []Profile {
	return slices.DeleteFunc(slices.Clone(covering), func(p Profile) bool {
		return p.Stack == "" && slices.ContainsFunc(covering, func(q Profile) bool {
			return q.Cloud == p.Cloud && q.Alias == p.Alias && (q.Stack != "" || q.Project != "" && p.Project == "")
		})
	})
}

// These patterns validate a profile's settings. They also make the values safe in URLs, file names,
// INI files and shell commands.
var (
	aliasPattern    = lazy.Regexp(`^\w{0,64}$`)
	rolePattern     = lazy.Regexp(`^arn:aws:iam::\d{12}:role/([\w+=,.@/-]{1,510}/)?[\w+=,.@-]{1,64}$`)
	uuidPattern     = lazy.Regexp(`^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$`)
	emailPattern    = lazy.Regexp(`^[a-z0-9][a-z0-9.-]{0,99}@[a-z0-9.-]{1,100}\.gserviceaccount\.com$`)
	providerPattern = lazy.Regexp(`^projects/\d{1,20}/locations/global/workloadIdentityPools/[a-z0-9-]{1,32}/providers/[a-z0-9-]{1,32}$`)
)

const providerForm = "projects/NUMBER/locations/global/workloadIdentityPools/POOL/providers/PROVIDER"

func invalidError(field, constraint string) error {
	return problem.New(api.Invalid, "invalid %.150s: %s", field, constraint).WithHint("see docs/guides/cloud-credentials.md")
}

// checkIdentity validates a role ARN, client ID or service account. The error does not quote the value, which can come
// from a sensitive variable.
func checkIdentity(cloud, field, value string) error {
	switch {
	case cloud == AWS && strings.HasPrefix(value, "arn:aws-"):
		return invalidError(field, "only the aws partition is supported, not GovCloud or China")
	case cloud == AWS && !rolePattern().MatchString(value):
		return invalidError(field, "must be a role ARN such as arn:aws:iam::123456789012:role/NAME")
	case cloud == Azure && !uuidPattern().MatchString(value):
		return invalidError(field, "must be a client ID, which is a UUID")
	case cloud == GCP && !emailPattern().MatchString(value):
		return invalidError(field, "must be a service account such as NAME@PROJECT.iam.gserviceaccount.com")
	}
	return nil
}

func awsAccount(role string) string { return strings.Split(role, ":")[4] }

// Validate checks a profile's settings.
func Validate(s v1.CredentialSettings) error {
	switch {
	case identity.PolicySetName().Check(s.Name) != nil:
		return invalidError("profile name", "must be 1 to 90 letters, digits, - and _")
	case s.Cloud != AWS && s.Cloud != Azure && s.Cloud != GCP:
		return invalidError("cloud", "must be aws, azure or gcp")
	case s.Project != "" && s.Stack != "":
		return invalidError("scope", "choose a project or a stack, not both")
	case !aliasPattern().MatchString(s.Alias):
		return invalidError("alias", "must be at most 64 letters, digits and _")
	case s.Cloud != Azure && s.Tenant != "", s.Cloud != GCP && s.Provider != "":
		return invalidError("profile", "a tenant is only for azure, and a provider only for gcp")
	case s.Cloud == Azure && !uuidPattern().MatchString(s.Tenant):
		return invalidError("tenant", "must be a tenant ID, which is a UUID")
	case s.Cloud == GCP && !providerPattern().MatchString(s.Provider):
		return invalidError("provider", "must be "+providerForm)
	}
	identities, seen := Profile{CredentialSettings: s}.Source().Identities, map[string]bool{}
	for _, phase := range []Phase{Plan, Apply, Speculative} {
		value, set := identities[phase]
		field := string(phase) + " identity"
		switch err := checkIdentity(s.Cloud, field, value); {
		case !set:
		case err != nil:
			return err
		case seen[strings.ToLower(value)]:
			return invalidError(field, "each phase needs its own identity")
		case s.Cloud == AWS && awsAccount(value) != awsAccount(s.Plan):
			return invalidError(field, "must be in the plan role's account, so that a plan is applied where it was made")
		}
		seen[strings.ToLower(value)] = true
	}
	return nil
}
