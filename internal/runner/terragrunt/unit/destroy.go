package unit

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
)

// A complete destroy takes its objects from the state, so it can do without a dependency's outputs
// (docs/reference/terragrunt.md#mocks). A refresh would still give the mock_outputs to resources, data
// sources and outputs, and store the results. A destroy plan with mocks therefore skips the refresh.

// guardMocks decides whether the tool may plan although mock_outputs are in use. It returns the plan's arguments,
// which may now skip the refresh. ifChanges is the error to report if the plan turns out to have changes.
func (u *Unit) guardMocks(ctx context.Context, session tofu.Session, args []string) (_ []string, ifChanges, err error) {
	allows := u.work.Settings.Terragrunt.AllowsMock
	u.mockedInputs = nil
	mocked := u.scanned.CheckMocks(u.outputs, allows)
	if mocked == nil || !slices.Contains(u.command, "-destroy") {
		return args, nil, mocked
	}
	isPartial := func(arg string) bool { return strings.HasPrefix(arg, "-target") || strings.HasPrefix(arg, "-exclude") }
	inputs, confined := u.scanned.MockedInputs(u.outputs, allows, slices.Sorted(maps.Keys(u.work.Module().Variables)))
	withoutRefresh := append(slices.Clip(args), "-refresh=false")
	switch {
	case slices.ContainsFunc(args, isPartial):
		ifChanges = explainDestroyMock(mocked, "the destroy is limited to some resources")
	case !confined || u.traceInputs(inputs).ConfiguresAccess():
		ifChanges = explainDestroyMock(mocked, "it may reach a provider, the backend or another block than inputs")
	case len(inputs) == 0:
		return args, nil, nil
	default:
		u.mockedInputs = inputs
		return withoutRefresh, nil, nil
	}
	// With resources in the state, even a plan is refused, because it would configure their providers with mock
	// outputs.
	if hasResources(ctx, session) {
		return nil, nil, ifChanges
	}
	return withoutRefresh, ifChanges, nil
}

// hasResources reports whether the state has any resources. It returns true if the state cannot be read.
func hasResources(ctx context.Context, session tofu.Session) bool {
	_, raw, err := session.Pull(ctx)
	var state struct{ Resources []struct{} }
	if err == nil && len(raw) > 0 {
		err = json.Unmarshal(raw, &state)
	}
	return err != nil || len(state.Resources) > 0
}

// explainDestroyMock adds the reason why a destroy cannot use a mock.
func explainDestroyMock(err error, reason string) error {
	return problem.New(api.Conflict, "%w, and %s", err, reason).WithHintOf(err)
}
