package agent

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/run"
)

// render is the policy phase: it converts the stored plan to JSON. The plan file holds
// its own configuration, so providers are the only user code here.
func (j *job) render(ctx context.Context) error {
	var providers []provider
	err := j.prepare(func() (err error) {
		if providers, err = j.restorePlan(func(name string) bool { return name == providersFile || name == planKeyFile }); err != nil || len(providers) == 0 {
			return err
		}
		// The packages were verified when unpacked. Without checksums the tool does not hash them again.
		var lock []byte
		for _, p := range providers {
			lock = fmt.Appendf(lock, "provider %q {\n  version = %q\n}\n", p.Source, p.Version)
		}
		if j.host == nil { // on a host, the plan's code has already run unconfined
			if j.session.Tool.Path, err = protectProgram(j.boot.Tool); err != nil {
				return fmt.Errorf("cannot isolate %s from its providers: %w", j.Tool.Name, err)
			}
		}
		return j.module.WriteFile(lockFile, lock, 0o600)
	})
	if err != nil {
		return err
	}
	if err := j.configureShow(ctx); err != nil {
		return err
	}
	document, err := j.show(ctx)
	if err != nil {
		return err
	}
	if err := j.upload(run.FilePlanJSON, document); err != nil {
		return err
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

// changesResources reports whether a plan is worth starting the providers again for their schemas.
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
	return j.upload(run.FileSchemas, schemas)
}

// trimSchemas keeps the schemas that a client needs to display the plan.
func trimSchemas(schemas, document []byte) ([]byte, error) {
	var plan struct {
		Changes []struct{ Type string } `json:"resource_changes"`
		Drift   []struct{ Type string } `json:"resource_drift"`
	}
	var all struct {
		Version   string `json:"format_version"`
		Providers map[string]struct {
			Provider  json.RawMessage            `json:"provider,omitempty"`
			Resources map[string]json.RawMessage `json:"resource_schemas,omitempty"`
			Data      map[string]json.RawMessage `json:"data_source_schemas,omitempty"`
			Ephemeral map[string]json.RawMessage `json:"ephemeral_resource_schemas,omitempty"`
			Identity  map[string]json.RawMessage `json:"resource_identity_schemas,omitempty"`
		} `json:"provider_schemas"`
	}
	if err := cmp.Or(json.Unmarshal(document, &plan), json.Unmarshal(schemas, &all)); err != nil {
		return nil, err
	}
	used := map[string]bool{}
	for _, change := range append(plan.Changes, plan.Drift...) {
		used[change.Type] = true
	}
	for _, p := range all.Providers {
		for _, types := range []map[string]json.RawMessage{p.Resources, p.Data, p.Ephemeral, p.Identity} {
			maps.DeleteFunc(types, func(name string, _ json.RawMessage) bool { return !used[name] })
		}
	}
	return json.Marshal(all)
}
