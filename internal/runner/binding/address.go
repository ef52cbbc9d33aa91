package binding

import (
	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/runner/toolenv"
)

// This file records the backend, accounts and servers that a plan's apply will write to, so
// that the apply can refuse others (docs/concepts/warrant.md#addresses-and-logins).

// providerVariables lists, by provider, the environment variables that select an account or
// a server. A plan file does not record their values.
var providerVariables = map[string][]string{
	"aws":        {"AWS_PROFILE", "AWS_REGION", "AWS_DEFAULT_REGION", "AWS_ENDPOINT_URL*"},
	"awscc":      {"AWS_PROFILE", "AWS_REGION", "AWS_DEFAULT_REGION"},
	"azapi":      {"ARM_SUBSCRIPTION_ID", "ARM_TENANT_ID", "ARM_ENVIRONMENT"},
	"azuread":    {"ARM_TENANT_ID", "ARM_ENVIRONMENT"},
	"azurerm":    {"ARM_SUBSCRIPTION_ID", "ARM_TENANT_ID", "ARM_ENVIRONMENT"},
	"consul":     {"CONSUL_HTTP_ADDR"},
	"postgresql": {"PGHOST", "PGPORT", "PGDATABASE"},
}

// hashAddress returns digests of the backend's address and of the [providerVariables], in
// the form of [api.Binding.Address].
func (bd *Binder) hashAddress(b api.Binding) (map[string]string, error) {
	tool := bd.env.AsPlanned(b)
	address, err := bd.ReadAddress(tool.Getenv)
	if err != nil {
		return nil, err
	}
	for _, provider := range bd.work.LockedProviders() {
		directs := func(name string) bool { return toolenv.MatchesVariable(providerVariables[provider], name) }
		for name, value := range tool.Matching(directs) {
			address[gate.ProviderVariablePrefix+name] = value
		}
	}
	return hashing.Parts(b.Salt, address), nil
}

// ReadAddress returns the address of the initialised backend.
func (bd *Binder) ReadAddress(getenv func(string) string) (map[string]string, error) {
	kind, config, err := bd.work.Backend()
	if err != nil {
		return nil, err
	}
	address := scan.BoundAddress(kind, config, getenv)
	if kind == "kubernetes" {
		address["cluster"] = bd.findCluster(config)
	}
	return address, nil
}

// VerifyAddress refuses a plan that was made for another state address than the initialised
// backend has, or with other [providerVariables].
func (bd *Binder) VerifyAddress(planned api.Binding) (err error) {
	now := planned
	if now.Address, err = bd.hashAddress(planned); err != nil {
		return err
	}
	return run.Refuse(gate.CompareBackend(planned, now))
}
