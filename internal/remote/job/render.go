package job

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/remote/attempt/archive"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/binding"
)

// renderPhase is the policy phase: it converts the stored plan to JSON. The plan file holds
// its own configuration, so with shared schemas no user code runs here.
func (j *job) renderPhase(ctx context.Context) error {
	var providers []provider
	err := j.prepareWorkspace(func() (err error) {
		providers, err = j.restorePlan(func(name string) bool { return name == providersFile || name == planKeyFile || name == sensitiveFile })
		return err
	})
	if err != nil {
		return err
	}
	release, err := j.supplySchemas(providers)
	if err != nil {
		return err
	}
	defer release()
	if err := j.configureShow(ctx); err != nil {
		return err
	}
	document, err := j.showPlan(ctx)
	if err != nil {
		return err
	}
	if err := j.uploadFile(run.FilePlanJSON, document); err != nil {
		return err
	}
	if j.Request.Source == run.FromRollout {
		j.result.UnusedOutputs = binding.UnusedOutputs(j.planFile(), document)
	}
	switch {
	case j.Request.SavePlan || j.Request.GenerateConfig:
		return j.uploadSchemas(ctx, providers, document)
	case j.Request.RendersPlan(j.Tool) && changesResources(document):
		j.session.Err = io.Discard
		_ = j.uploadSchemas(ctx, providers, document) // without them, the client reads the plan in the log
	}
	return nil
}

// supplySchemas gives the tool the schemas that it needs to show a plan: the shared ones,
// or else the providers themselves.
func (j *job) supplySchemas(providers []provider) (release func(), err error) {
	release = func() {}
	if len(providers) == 0 {
		return release, nil
	}
	if server := j.serveSchemas(providers); server != nil {
		return server.Close, j.writeLockFile(providers)
	}
	if j.host == nil {
		if j.session.Tool.Path, err = protectProgram(j.boot.Tool); err != nil {
			return nil, fmt.Errorf("cannot isolate %s from its providers: %w", j.Tool.Name, err)
		}
	} else if j.HostUse == run.HostEnabled { // in a CI job, the plan's code has already run unconfined
		err = j.configureHost()
	}
	if err != nil {
		return release, err
	}
	if err := j.writeLockFile(providers); err != nil {
		return release, err
	}
	return release, j.installProviders(providers)
}

// writeLockFile gives checksums only for the provider host. The packages were verified
// when unpacked, and without checksums the tool does not hash them again.
func (j *job) writeLockFile(providers []provider) error {
	var lock []byte
	for _, p := range providers {
		lock = fmt.Appendf(lock, "provider %q {\n  version = %q\n", p.Source, p.Version)
		if j.session.Host != nil {
			lock = fmt.Appendf(lock, "  hashes = [%q]\n", archive.ProviderChecksum(p.Digest))
		}
		lock = append(lock, "}\n"...)
	}
	return j.module.WriteFile(lockFile, lock, 0o600)
}

// changesResources reports whether a plan is worth running the tool again for its schemas.
func changesResources(document []byte) bool {
	p, err := plan.Decode(document)
	if err != nil {
		return false
	}
	s := p.Summary()
	return s.Create+s.Update+s.Destroy+s.Import > 0
}

// uploadSchemas stores the schemas with which a client displays the plan.
func (j *job) uploadSchemas(ctx context.Context, providers []provider, document []byte) error {
	required := object{"terraform": object{"source": "terraform.io/builtin/terraform"}}
	for i, p := range providers {
		required[fmt.Sprint("p", i)] = object{"source": p.Source}
	}
	if err := j.writeJSON("providers.tf.json", object{"terraform": object{"required_providers": required}}); err != nil {
		return err
	}
	j.session.Variables = nil // that configuration declares none
	schemas, err := j.session.Schemas(ctx)
	if err != nil {
		return err
	}
	if schemas, err = trimSchemas(schemas, document); err != nil {
		return fmt.Errorf("invalid provider schemas: %w", err)
	}
	return j.uploadFile(run.FileSchemas, schemas)
}

// trimSchemas keeps the schemas that a client needs to display the plan.
func trimSchemas(schemas, document []byte) ([]byte, error) {
	var plan struct {
		Changes []struct{ Type string } `json:"resource_changes"`
		Drift   []struct{ Type string } `json:"resource_drift"`
		Actions []struct{ Type string } `json:"action_invocations"`
	}
	var all struct {
		Version   string `json:"format_version"`
		Providers map[string]struct {
			Provider  json.RawMessage            `json:"provider,omitempty"`
			Resources map[string]json.RawMessage `json:"resource_schemas,omitempty"`
			Data      map[string]json.RawMessage `json:"data_source_schemas,omitempty"`
			Ephemeral map[string]json.RawMessage `json:"ephemeral_resource_schemas,omitempty"`
			Identity  map[string]json.RawMessage `json:"resource_identity_schemas,omitempty"`
			Actions   map[string]json.RawMessage `json:"action_schemas,omitempty"`
		} `json:"provider_schemas"`
	}
	if err := json.Unmarshal(document, &plan); err != nil {
		return nil, err
	}
	if err := json.Unmarshal(schemas, &all); err != nil {
		return nil, err
	}
	used := map[string]bool{}
	for _, change := range slices.Concat(plan.Changes, plan.Drift, plan.Actions) {
		used[change.Type] = true
	}
	for _, p := range all.Providers {
		for _, types := range []map[string]json.RawMessage{p.Resources, p.Data, p.Ephemeral, p.Identity, p.Actions} {
			maps.DeleteFunc(types, func(name string, _ json.RawMessage) bool { return !used[name] })
		}
	}
	return json.Marshal(all)
}
