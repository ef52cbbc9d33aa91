package job

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/supplement"
	"github.com/assize-iac/assize/internal/preview"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/binding"
	"github.com/assize-iac/assize/internal/state/statediff"
	"github.com/assize-iac/assize/internal/tfconfig"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/worker/attempt/archive"
)

// A renderPhase is the runner's part of the policy phase: it converts the stored plan to JSON for the server's policies.
// The plan file holds its own configuration, so no user code runs if the server has stored the providers' schemas.
type renderPhase struct {
	*workspace
	session   tofu.Session // the stack's session, with the schemas and variables that the plan file needs
	outside   plan.Outside
	installed *plan.Installed
}

func (ph *renderPhase) execute(ctx context.Context) error {
	var providers []provider
	err := ph.prepareWorkspace(func() (err error) {
		records := []string{providersFile, planKeyFile, sensitiveFile, outsideFile, installedFile}
		providers, err = ph.restorePlan(func(name string) bool { return slices.Contains(records, name) }, map[string]any{outsideFile: &ph.outside, installedFile: &ph.installed})
		return err
	})
	if err != nil {
		return err
	}
	ph.session = ph.stack.Session()
	release, err := ph.supplySchemas(providers)
	if err != nil {
		return err
	}
	defer release()
	if err := ph.configureShow(ctx); err != nil {
		return err
	}
	document, err := ph.runShow(ctx, ph.session)
	if err != nil {
		return err
	}
	if err := ph.uploadFile(run.FilePlanJSON, document); err != nil {
		return err
	}
	p, err := plan.Decode(document)
	if err != nil {
		return nil // Do not fail here: the server decodes the plan's JSON too, and reports the error.
	}
	readSchemas := sync.OnceValues(func() ([]byte, error) { return ph.readSchemas(ctx, providers) })
	if err := ph.uploadSchemas(p, readSchemas); err != nil {
		return err
	}

	var sources tfconfig.Sources
	if ph.Request.Source == run.FromRollout {
		sources, _ = binding.PlannedSources(ph.planFile()) // an encrypted plan yields no sources
		ph.result.UnusedOutputs = binding.UnusedOutputs(sources, document)
	}
	ph.uploadSupplement(p, sources, readSchemas)
	return nil
}

// uploadSupplement uploads information that the plan's JSON lacks, which the server uses to find drift and to compare a
// rollout's plans. Without it the server makes conservative assumptions, so a failed upload does not fail the run.
func (ph *renderPhase) uploadSupplement(p *plan.Plan, sources tfconfig.Sources, readSchemas func() ([]byte, error)) {
	sources = preview.NativeSources(sources)
	facts := plan.Supplement{Blocks: supplement.TraceBlocks(p, sources), Hidden: supplement.TraceHidden(p, sources)}
	facts.Outside = ph.findOutside(p)
	facts.Installed = ph.installed
	facts.Lookups = supplement.TraceLookups(p, sources)
	isCompared := ph.Request.Source == run.FromRollout
	hasDrift := supplement.DriftNeedsFacts(p)
	if hasDrift {
		planned, _ := binding.PlannedSources(ph.planFile()) // an encrypted plan yields no sources
		facts.Ignored = supplement.Ignored(p, planned)
	}
	if hasDrift || isCompared && supplement.ComparisonNeedsSchemas(p) {
		ph.session = ph.session.WithErr(io.Discard)
		if schemas, err := readSchemas(); err == nil {
			facts.ReadOnly, _ = supplement.ReadOnly(p, schemas)
		}
	}
	if len(facts.Blocks)+len(facts.ReadOnly)+len(facts.Ignored) > 0 || facts.Hidden != nil || !facts.Outside.Empty() {
		text, _ := json.Marshal(facts) // strings always encode
		_ = ph.uploadFile(run.FileSupplement, text)
	}
}

// findOutside returns what the server needs to mask the secrets that the plan does not mark.
func (ph *renderPhase) findOutside(p *plan.Plan) plan.Outside {
	outside := ph.outside
	// The plan phase reads the state only for a repository's stack.
	if len(outside.Readings) == 0 {
		state, _ := tofu.ReadPreviousState(ph.planFile()) // the tool has just read the file
		found, _ := statediff.ReadSecrets(state)
		outside.Readings = found.Readings
	}
	return p.WithOutside(outside, nil).Supplement.Outside
}

// supplySchemas gives the tool the schemas that it needs to show a plan: the schemas that the server stores,
// or else the providers themselves.
func (ph *renderPhase) supplySchemas(providers []provider) (release func(), err error) {
	release = func() {}
	if len(providers) == 0 {
		return release, nil
	}
	if server := ph.serveSchemas(providers); server != nil {
		return server.Close, ph.writeLockFile(providers)
	}
	if ph.host == nil {
		tool := ph.session.Tool()
		if tool.Path, err = protectProgram(ph.boot.Tool); err != nil {
			return nil, fmt.Errorf("cannot isolate %s from its providers: %w", ph.Tool.Name, err)
		}
		ph.session = ph.session.WithTool(tool)
	} else if ph.HostUse == run.HostEnabled {
		// In a CI job, the tool need not be isolated from its providers, because the plan's code has already run in
		// that job without a sandbox.
		err = ph.configureHost()
		ph.session = ph.session.WithHost(ph.stack.Host)
	}
	if err != nil {
		return release, err
	}
	if err := ph.writeLockFile(providers); err != nil {
		return release, err
	}
	return release, ph.installProviders(providers)
}

// writeLockFile writes a lock file for the plan's providers. It includes checksums only if the
// provider host is used, which needs them. The packages were verified when they were unpacked, and
// without checksums the tool does not hash them again.
func (ph *renderPhase) writeLockFile(providers []provider) error {
	var lock []byte
	for _, p := range providers {
		lock = fmt.Appendf(lock, "provider %q {\n  version = %q\n", p.Source, p.Version)
		if ph.stack.Host != nil {
			lock = fmt.Appendf(lock, "  hashes = [%q]\n", archive.ProviderChecksum(p.Digest))
		}
		lock = append(lock, "}\n"...)
	}
	return ph.module.WriteFile(lockFile, lock, 0o600)
}

// uploadSchemas stores the schemas that a client needs to display the plan, if the run has such a client.
func (ph *renderPhase) uploadSchemas(p *plan.Plan, readSchemas func() ([]byte, error)) error {
	upload := func() error {
		schemas, err := readSchemas()
		if err != nil {
			return err
		}
		if schemas, err = trimSchemas(schemas, p.Raw); err != nil {
			return fmt.Errorf("invalid provider schemas: %w", err)
		}
		return ph.uploadFile(run.FileSchemas, schemas)
	}
	switch s := p.Summary(); {
	case ph.Request.SavePlan || ph.Request.GenerateConfig:
		return upload()
	case ph.Request.RendersPlan(ph.Tool) && s.Create+s.Update+s.Destroy+s.Import > 0:
		ph.session = ph.session.WithErr(io.Discard)
		_ = upload() // Ignore a failed upload: without the provider schemas, the user's CLI shows the plan's text from the log.
	}
	return nil
}

// readSchemas returns the schemas of the plan's providers as JSON.
func (ph *renderPhase) readSchemas(ctx context.Context, providers []provider) ([]byte, error) {
	required := object{"terraform": object{"source": "terraform.io/builtin/terraform"}}
	for i, p := range providers {
		required[fmt.Sprint("p", i)] = object{"source": p.Source}
	}
	if err := ph.writeJSON("providers.tf.json", object{"terraform": object{"required_providers": required}}); err != nil {
		return nil, err
	}
	// Pass no -var options, because the generated providers.tf.json declares no variables.
	return ph.session.WithVariables(nil).Schemas(ctx)
}

// trimSchemas keeps only the provider schemas that a client needs to display the plan.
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
