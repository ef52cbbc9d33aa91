package workload

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

const sourcesMax = 50 // the most cloud provider configurations for which one run gets tokens

var (
	// credentialVariable matches all of HCP Terraform's dynamic credential variables.
	credentialVariable = lazy.Regexp(`^TFC_(DEFAULT_)?(AWS|AZURE|GCP|VAULT|HCP|HVS|KUBERNETES|WORKLOAD_IDENTITY)_`)
	// enablingVariable matches the variables that turn dynamic credentials on. It captures the cloud, and the tag that
	// names an aliased configuration.
	enablingVariable = lazy.Regexp(`^TFC_(?:(AWS|AZURE|GCP|VAULT)_PROVIDER_AUTH|WORKLOAD_IDENTITY_AUDIENCE)(?:_(\w{1,64}))?$`)
	// settingVariable matches the variables that configure dynamic credentials. It captures the prefix DEFAULT_, the cloud
	// together with the setting's name, and the suffix with an aliased configuration's tag.
	settingVariable = lazy.Regexp(`^TFC_(DEFAULT_)?((?:AWS|AZURE|GCP|VAULT)_WORKLOAD_IDENTITY_AUDIENCE|AWS_(?:RUN|PLAN|APPLY)_ROLE_ARN|AZURE_(?:RUN|PLAN|APPLY)_CLIENT_ID|` +
		`VAULT_(?:(?:RUN|PLAN|APPLY|SPECULATIVE)_ROLE|ADDR|NAMESPACE|AUTH_PATH|ENCODED_CACERT|CLIENT_TIMEOUT)|` +
		`GCP_(?:(?:RUN|PLAN|APPLY)_SERVICE_ACCOUNT_EMAIL|PRINCIPAL_TYPE|PROJECT_NUMBER|WORKLOAD_(?:POOL_ID|PROVIDER_ID|PROVIDER_NAME)))(_\w{1,64})?$`)
	audiencePattern = lazy.Regexp(`^[ -~]{0,256}$`)
)

// IsVariable reports whether an environment variable configures dynamic credentials.
func IsVariable(name string) bool { return credentialVariable().MatchString(name) }

// IsUnsupported reports whether an environment variable configures dynamic credentials that Assize lacks. It fails every run.
func IsUnsupported(name string) bool {
	if !IsVariable(name) || enablingVariable().MatchString(name) {
		return false
	}
	match := settingVariable().FindStringSubmatch(name)
	return match == nil || match[1] != "" && match[3] != ""
}

// Variables are a stack's dynamic credential variables, by name.
type Variables map[string]string

// VariablesOf returns the dynamic credential variables in a run's inputs. It ignores variables that were passed with the
// run instead of being stored on the stack.
func VariablesOf(inputs attempt.Inputs) Variables {
	vars := Variables{}
	for _, v := range inputs.Variables {
		if v.Env && !v.OfRun && IsVariable(v.Key) {
			vars[v.Key] = strings.TrimSpace(v.Value)
		}
	}
	return vars
}

// Sources returns a run's provider configurations.
func Sources(issuer string, profiles []Profile, vars Variables) ([]Source, error) {
	sources, err := vars.parseSources()
	if err != nil {
		return nil, err
	}
	for _, p := range profiles {
		if p.Verified != p.Fingerprint(issuer) {
			return nil, problem.New(api.Refused, "credential profile %s is not verified", p.Name).WithHint("ask an owner to run: assize credential verify %s", p.Name)
		}
		if slices.ContainsFunc(sources, func(s Source) bool { return s.Cloud == p.Cloud && s.Alias == p.Alias }) {
			return nil, problem.New(api.Conflict, "both credential profile %s and TFC_%s_PROVIDER_AUTH%s configure this stack", p.Name, strings.ToUpper(p.Cloud), aliasSuffix(p.Alias)).
				WithHint("set the variable to false, or narrow the profile's scope")
		}
		sources = append(sources, p.Source())
	}
	if len(sources) > sourcesMax {
		return nil, invalidError("cloud credentials", fmt.Sprintf("a run can have at most %d configurations", sourcesMax))
	}
	return sources, nil
}

func aliasSuffix(alias string) string {
	if alias == "" {
		return ""
	}
	return "_" + alias
}

func (vars Variables) parseSources() (all []Source, _ error) {
	for _, name := range slices.Sorted(maps.Keys(vars)) {
		match := enablingVariable().FindStringSubmatch(name)
		if match == nil {
			if err := vars.checkSetting(name); err != nil {
				return nil, err
			}
			continue
		}
		s := Source{Cloud: strings.ToLower(match[1]), Alias: match[2], Identities: map[Phase]string{Plan: "", Apply: ""}}
		switch enabled, err := strconv.ParseBool(vars[name]); {
		case s.Alias == "TYPE":
			return nil, invalidError(name, "the tag TYPE is reserved")
		case s.Cloud == "":
			s.Audience = vars[name]
		case err != nil:
			return nil, invalidError(name, "must be true or false")
		case !enabled:
			continue
		default:
			if err := vars.configureSource(&s); err != nil {
				return nil, err
			}
		}
		if s.audienceClaim() == "" || !audiencePattern().MatchString(s.Audience) {
			return nil, invalidError("audience for "+name, "must be 1 to 256 printable ASCII characters")
		}
		all = append(all, s)
	}
	return all, nil
}

// checkSetting rejects a dynamic credential variable that would otherwise be silently ignored, because it is unsupported
// or its TFC_*_PROVIDER_AUTH variable is missing.
func (vars Variables) checkSetting(name string) error {
	if IsUnsupported(name) {
		return invalidError(name, "this dynamic credentials variable is not supported")
	}
	match := settingVariable().FindStringSubmatch(name)
	cloud, _, _ := strings.Cut(match[2], "_")
	if enabling := "TFC_" + cloud + "_PROVIDER_AUTH" + match[3]; match[1] == "" && vars[enabling] == "" {
		return invalidError(name, "requires "+enabling+" to be true or false")
	}
	return nil
}

// lookupSetting returns the value and the variable name of the first of the given settings that is set for a source. The
// source's own variables take precedence over all TFC_DEFAULT_ variables.
func (vars Variables) lookupSetting(s *Source, settings ...string) (value, name string) {
	var own, defaults []string
	for _, setting := range settings {
		setting = strings.ToUpper(s.Cloud + "_" + setting)
		own, defaults = append(own, "TFC_"+setting+aliasSuffix(s.Alias)), append(defaults, "TFC_DEFAULT_"+setting)
	}
	for _, name := range slices.Concat(own, defaults) {
		if vars[name] != "" {
			return vars[name], name
		}
	}
	return "", strings.Join(own, " or ")
}

func (vars Variables) configureSource(s *Source) error {
	s.Audience, _ = vars.lookupSetting(s, "WORKLOAD_IDENTITY_AUDIENCE")
	if s.Cloud == Vault {
		return vars.configureVault(s)
	}
	if s.Cloud == GCP {
		project, _ := vars.lookupSetting(s, "PROJECT_NUMBER")
		pool, _ := vars.lookupSetting(s, "WORKLOAD_POOL_ID")
		id, _ := vars.lookupSetting(s, "WORKLOAD_PROVIDER_ID")
		provider, name := vars.lookupSetting(s, "WORKLOAD_PROVIDER_NAME")
		s.Provider = cmp.Or(provider, "projects/"+project+"/locations/global/workloadIdentityPools/"+pool+"/providers/"+id)
		if !providerPattern().MatchString(s.Provider) {
			return invalidError(name, "must be "+providerForm+", or each of the three parts must have its own variable")
		}
		switch kind, name := vars.lookupSetting(s, "PRINCIPAL_TYPE"); kind {
		case "workload_pool": // the principal type workload_pool impersonates no service account, so none is required
			return nil
		case "", "service_account":
		default:
			return invalidError(name, "must be service_account or workload_pool")
		}
	}
	kind := map[string]string{AWS: "_ROLE_ARN", Azure: "_CLIENT_ID", GCP: "_SERVICE_ACCOUNT_EMAIL"}[s.Cloud]
	for _, phase := range []Phase{Plan, Apply} {
		value, name := vars.lookupSetting(s, string(phase)+kind, "RUN"+kind)
		if err := checkIdentity(s.Cloud, name, value); err != nil {
			return err
		}
		s.Identities[phase] = value
	}
	return nil
}
