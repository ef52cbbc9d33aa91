package terragrunt_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/repo/terragrunt"
)

// The variables with which Terragrunt 1.0 to 1.3 run a unit, by what Assize does with them. One with a value also runs in
// TestVariablesAgainstTerragrunt. The others need a cloud, a registry or a later Terragrunt.
var (
	passedVariables = strings.Fields(`
		TG_AUTH_PROVIDER_CMD=ROOT/login TG_BACKEND_BOOTSTRAP=true TG_BACKEND_REQUIRE_BOOTSTRAP=true TG_CAS_CLONE_DEPTH=1 TG_CAS_OFFLINE
		TG_CAS_PROBE_TTL TG_CAS_REFRESH TG_DESTROY_DEPENDENCIES_CHECK=true TG_DISABLE_BUCKET_UPDATE=true TG_DISABLE_COMMAND_VALIDATION=true
		TG_DISCOVERY_BOUNDARY TG_ENGINE_CACHE_PATH=ROOT/engines TG_ENGINE_LOG_LEVEL=debug TG_ENGINE_SKIP_CHECK=true TG_EXCLUDE_DIR=app
		TG_EXPERIMENT=symlinks TG_EXPERIMENT_MODE=true TG_FAIL_FAST=true TG_FEATURE=size=large TG_GRAPH_ROOT=ROOT TG_IAM_ASSUME_ROLE
		TG_IAM_ASSUME_ROLE_DURATION=900 TG_IAM_ASSUME_ROLE_SESSION_NAME=test TG_IAM_ASSUME_ROLE_WEB_IDENTITY_TOKEN TG_INPUTS_DEBUG=true
		TG_LOG_CUSTOM_FORMAT=%msg TG_LOG_LEVEL=debug TG_LOG_SHOW_ABS_PATHS=true TG_NON_INTERACTIVE=true TG_NO_AUTO_APPROVE=true
		TG_NO_AUTO_PROVIDER_CACHE_DIR=true TG_NO_AUTO_RETRY=true TG_NO_CAS=true TG_NO_COLOR=true TG_NO_DEPENDENCY_FETCH_OUTPUT_FROM_STATE=true
		TG_NO_DESTROY_DEPENDENCIES_CHECK=true TG_NO_DISCOVERY_AUTH_PROVIDER_CMD TG_NO_ENGINE=true TG_NO_FILTERS_FILE=true TG_NO_HOOKS
		TG_NO_TIP TG_NO_TIPS=true TG_PARALLELISM=1 TG_PROFILE_CPU TG_PROFILE_DIR TG_PROFILE_GOROUTINE TG_PROFILE_MEM
		TG_QUEUE_EXCLUDE_EXTERNAL=true TG_QUEUE_IGNORE_DAG_ORDER=true TG_QUEUE_IGNORE_ERRORS=true TG_QUEUE_INCLUDE_EXTERNAL=true
		TG_QUEUE_STRICT_INCLUDE=true TG_REPORT_FORMAT=json TG_SOURCE TG_SOURCE_MAP=git::https://127.0.0.1:9/catalog.git=ROOT/clone
		TG_SOURCE_UPDATE=true TG_STRICT_CONTROL=bare-include TG_STRICT_MODE=true TG_SUMMARY_DISABLE=true TG_SUMMARY_PER_UNIT=true
		TG_TELEMETRY_LOGS_EXPORTER TG_TELEMETRY_METRIC_EXPORTER=console TG_TELEMETRY_TRACE_EXPORTER=console TG_TF_DEFAULT_REGISTRY_HOST
		TG_TF_FORWARD_STDOUT=true TG_TF_PATH TG_TF_REGISTRY_TOKEN TG_USE_PARTIAL_PARSE_CONFIG_CACHE=true TG_VERSION_MANAGER_FILE_NAME=.versions
		TERRAGRUNT_AUTH_PROVIDER_CMD=ROOT/login TERRAGRUNT_FEATURE=size=large TERRAGRUNT_IAM_ROLE TERRAGRUNT_LOG_LEVEL=debug
		TERRAGRUNT_SOURCE_MAP=git::https://127.0.0.1:9/catalog.git=ROOT/clone TG_NAME_OF_THE_USER=value`)
	droppedVariables = strings.Fields(`
		TG_ALL=true TG_DEPENDENCY_FETCH_OUTPUT_FROM_STATE=true TG_DOWNLOAD_DIR=ROOT/downloads TG_EXPERIMENTAL_ENGINE=true
		TG_FILTER_ALLOW_DESTROY=true TG_GRAPH TG_JSON_OUT_DIR=ROOT/plans TG_LOG_DISABLE=true TG_LOG_FORMAT=json TG_NO_AUTO_INIT=true
		TG_OUT_DIR=ROOT/plans TG_PROVIDER_CACHE TG_PROVIDER_CACHE_DIR TG_PROVIDER_CACHE_HOSTNAME TG_PROVIDER_CACHE_PORT
		TG_PROVIDER_CACHE_REGISTRY_NAMES TG_PROVIDER_CACHE_TOKEN TG_QUEUE_CONSTRUCT_AS=plan TG_REPORT_FILE=ROOT/report.json
		TG_REPORT_SCHEMA_FILE=ROOT/schema.json TERRAGRUNT_AUTO_INIT=false TERRAGRUNT_DOWNLOAD=ROOT/downloads
		TERRAGRUNT_FETCH_DEPENDENCY_OUTPUT_FROM_STATE=true TERRAGRUNT_JSON_LOG=json TERRAGRUNT_TFPATH
		TG_CONFIG=terragrunt.hcl TG_FILTER= TG_FILTER_AFFECTED=false TG_FILTERS_FILE=.terragrunt-filters TG_NO_DEPENDENCY_OUTPUTS=false
		TG_NO_STACK_GENERATE=true TG_QUEUE_EXCLUDE_DIR=legacy TG_WORKING_DIR=ROOT`)
	refusedVariables = strings.Fields(`
		TG_CONFIG=other.hcl TG_FILTER=!app TG_FILTERS_FILE=filters TG_FILTER_AFFECTED=true TG_NO_DEPENDENCY_OUTPUTS=1
		TG_QUEUE_EXCLUDES_FILE=excludes TG_QUEUE_EXCLUDE_DIR=app TG_QUEUE_INCLUDE_DIR=net TG_QUEUE_INCLUDE_UNITS_READING=a.hcl
		TG_UNITS_THAT_INCLUDE=a.hcl TG_WORKING_DIR=ROOT/net TERRAGRUNT_CONFIG=other.hcl TERRAGRUNT_EXCLUDES_FILE=excludes
		TERRAGRUNT_EXCLUDE_DIR=app TERRAGRUNT_INCLUDE_DIR=net TERRAGRUNT_MODULES_THAT_INCLUDE=a.hcl TERRAGRUNT_WORKING_DIR=ROOT/net`)
)

// expandRow puts the repository's root in place of ROOT in a row's value.
func expandRow(row, root string) string { return strings.ReplaceAll(row, "=ROOT", "="+root) }

func TestFilterEnvironment(t *testing.T) {
	u, err := terragrunt.Load(withUnit("dependency \"d\" { config_path = \"../c\" }\ninputs = { a = dependency.d.outputs.k }"), "a/b", terragrunt.Options{})
	if err != nil {
		t.Fatal(err)
	}
	root := t.TempDir() + "/app" // the rows exclude that directory
	for _, row := range slices.Concat(passedVariables, droppedVariables, refusedVariables) {
		name, _, _ := strings.Cut(row, "=")
		kept, err := u.FilterEnvironment(root, []string{expandRow(row, root)})
		refused := err != nil && strings.HasPrefix(err.Error(), name+" is set")
		if refused != slices.Contains(refusedVariables, row) || (len(kept) == 1) != slices.Contains(passedVariables, row) {
			t.Errorf("%s: got %q, %v", row, kept, err)
		}
	}

	if _, err := u.FilterEnvironment(root, []string{"TG_FILTER=net", "TG_FILTER="}); err != nil {
		t.Errorf("a variable that a setting has emptied: %v", err)
	}
	u.Generated = &terragrunt.Generated{}
	if _, err := u.FilterEnvironment(root, []string{"TG_NO_STACK_GENERATE=true"}); err == nil {
		t.Error("a generated unit is planned without its edits")
	}
}

func TestEnabledEngineIsRefused(t *testing.T) {
	u, err := terragrunt.Load(withUnit(`engine { source = "./engine" }`), "a/b", terragrunt.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for environ, refused := range map[string]bool{
		"": false, "TG_EXPERIMENT=symlinks": false, "TG_EXPERIMENT_MODE=true TG_NO_ENGINE=true": false,
		"TG_EXPERIMENT=cas,iac-engine": true, "TG_EXPERIMENT_MODE=true": true, "TG_EXPERIMENTAL_ENGINE=1": true,
	} {
		if _, err := u.FilterEnvironment("/", strings.Fields(environ)); (err != nil) != refused {
			t.Errorf("%s: got %v", environ, err)
		}
	}
}
