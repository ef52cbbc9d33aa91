package runner

import (
	"context"
	"errors"
	"path"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/rootmodule"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/hashing"
)

// This file binds a plan to the places that its apply writes to (docs/concepts/warrant.md#addresses-and-logins).

// providerVariables direct a provider to an account or a server, which a plan file does not record.
var providerVariables = map[string][]string{
	"aws":        {"AWS_PROFILE", "AWS_REGION", "AWS_DEFAULT_REGION", "AWS_ENDPOINT_URL*"},
	"awscc":      {"AWS_PROFILE", "AWS_REGION", "AWS_DEFAULT_REGION"},
	"azapi":      {"ARM_SUBSCRIPTION_ID", "ARM_TENANT_ID", "ARM_ENVIRONMENT"},
	"azuread":    {"ARM_TENANT_ID", "ARM_ENVIRONMENT"},
	"azurerm":    {"ARM_SUBSCRIPTION_ID", "ARM_TENANT_ID", "ARM_ENVIRONMENT"},
	"consul":     {"CONSUL_HTTP_ADDR"},
	"postgresql": {"PGHOST", "PGPORT", "PGDATABASE"},
}

// hashAddress returns the current value of [api.Binding.Address], or nil if b has none.
func (s *Stack) hashAddress(b api.Binding) (map[string]string, error) {
	if b.Address == nil {
		return nil, nil
	}
	tool := s.asPlanned(b)
	address, err := s.readAddress(tool.Getenv)
	if err != nil {
		return nil, err
	}
	for _, provider := range s.lockedProviders() {
		directs := func(name string) bool { return matchesVariable(providerVariables[provider], name) }
		for name, value := range tool.Matching(directs) {
			address[gate.ProviderVariablePrefix+name] = value
		}
	}
	return hashing.Parts(b.Salt, address), nil
}

// readAddress returns the address of the initialised backend.
func (s *Stack) readAddress(getenv func(string) string) (map[string]string, error) {
	kind, config, err := s.recordedBackend()
	if err != nil {
		return nil, err
	}
	address := scan.BoundAddress(kind, config, getenv)
	if kind == "kubernetes" {
		address["cluster"] = s.findCluster(config)
	}
	return address, nil
}

// lockedProviders returns the types of the providers in the lock file, such as aws.
func (s *Stack) lockedProviders() (types []string) {
	locked, _ := disk.ReadRegular(s.resolvePath(disk.LockFileName)) // hashing the lock file reports an unreadable one
	for _, match := range lockedProvider().FindAllSubmatch(locked, -1) {
		types = append(types, path.Base(string(match[1])))
	}
	return types
}

// verifyAddress refuses a plan that was made for another address than the initialised one.
func (s *Stack) verifyAddress(planned api.Binding) (err error) {
	now := planned
	if now.Address, err = s.hashAddress(planned); err != nil {
		return err
	}
	return run.Refuse(gate.CompareBackend(planned, now))
}

// VerifyPreviewAddress refuses a preview whose apply would reach another place, as far as that is certain
// before its upstreams are applied. Any other failure is left to that apply.
func (s *Stack) VerifyPreviewAddress(ctx context.Context, planned api.Binding, stored rootmodule.Values) error {
	needsUpstream := s.unit != nil || len(s.settings.Inputs) > 0
	if needsUpstream || planned.Address == nil || s.RestoreVariables(planned, stored) != nil {
		return nil
	}
	now, err := s.HashInputs(planned)
	if err != nil || gate.Unsafe(gate.CompareWithoutTool(planned, now)) {
		return nil
	}

	s.verifying = planned
	defer func() { s.verifying = api.Binding{} }()
	if err = s.Prepare(ctx); err == nil {
		err = s.verifyAddress(planned)
	}
	if err == nil && !s.hasApplyHooks() {
		err = s.verifyTargets(planned)
	}
	if _, refused := errors.AsType[*run.RefusedError](err); refused {
		return err
	}
	return nil
}
