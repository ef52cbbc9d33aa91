package binding

import (
	"cmp"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/hashing"
)

// This file records the Kubernetes cluster or Google Cloud project that a provider finds in its
// environment, so that an apply can refuse another (docs/concepts/warrant.md#addresses-and-logins).

// clusterArguments are the provider arguments that select a Kubernetes API server. The
// kubernetes backend has settings with the same names.
var clusterArguments = []string{"host", "config_path", "config_paths", "config_context", "config_context_cluster"}

// googleVariables lists the environment variables that supply each argument of the Google
// provider if it is unset. The first variable that is set wins.
var googleVariables = map[string][]string{
	"project": {"GOOGLE_PROJECT", "GOOGLE_CLOUD_PROJECT", "GCLOUD_PROJECT", "CLOUDSDK_CORE_PROJECT"},
	"region":  {"GOOGLE_REGION", "GCLOUD_REGION", "CLOUDSDK_COMPUTE_REGION"},
	"zone":    {"GOOGLE_ZONE", "GCLOUD_ZONE", "CLOUDSDK_COMPUTE_ZONE"},
}

// hashTargets returns digests of the cluster, project, region and zone that each provider
// would use now, in the form of [api.Binding.Targets].
func (bd *Binder) hashTargets(salt string) map[string]string {
	blocks := sync.OnceValue(func() *rootmodule.ProviderSettings {
		m := bd.work.Module()
		tool := bd.work.Tool()
		return m.ProviderSettings(bd.work.Session().DataDir(), tool.Name, m.Resolve(tool.Variables(), bd.work.Session().Variables()))
	})

	targets := map[string]string{}
	for _, provider := range bd.work.LockedProviders() {
		switch provider {
		case "helm", "kubectl", "kubernetes":
			for name, config := range blocks().Read(provider, clusterArguments...) {
				targets[name+" cluster"] = bd.findCluster(config)
			}
		case "google", "google-beta":
			for argument := range googleVariables {
				for name, config := range blocks().Read(provider, argument) {
					targets[name+" "+argument] = bd.findGoogleDefault(config, argument)
				}
			}
		}
	}
	if len(targets) == 0 {
		return nil
	}
	return hashing.Parts(salt, targets)
}

func (bd *Binder) findGoogleDefault(config map[string]any, argument string) string {
	value, _ := config[argument].(string)
	for _, variable := range googleVariables[argument] {
		value = cmp.Or(value, bd.work.Tool().Getenv(variable))
	}
	return value
}

// VerifyTargets refuses a plan whose providers would now reach another cluster, project,
// region or zone. Call it after the hooks, because a hook may log in.
func (bd *Binder) VerifyTargets(planned api.Binding) error {
	return run.Refuse(gate.CompareTargets(planned.Targets, bd.hashTargets(planned.Salt)))
}
