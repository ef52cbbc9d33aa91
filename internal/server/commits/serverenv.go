package commits

import (
	"context"
	"crypto/rand"
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/lazy"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/stack"
)

// addSharersByVariables finds the stacks that the server's variables give a member's state, as with one
// TF_HTTP_ADDRESS for a stack and its copy. It repeats the scan q, because a new stack has variables only once it is linked.
func (rd *reader) addSharersByVariables(ctx context.Context, m *mirror, q scanRequest, r *rollout.Remote, unlocated []string) (err error) {
	if q.Drift || len(unlocated) < 2 || !slices.ContainsFunc(unlocated, func(key string) bool { return r.Member(key) != nil }) {
		return nil
	}
	if q.External.Env, err = rd.readAddressVariables(ctx, unlocated); err != nil || len(q.External.Env) < 2 {
		return err
	}

	found, err := rd.scanRepository(ctx, m, q)
	for _, located := range found.Members {
		member := r.Member(located.Key)
		if member == nil {
			continue
		}
		member.Ties.StateSharers = rollout.Union(member.Ties.StateSharers, located.Ties.StateSharers)
		// In the files alone, all stacks with an empty pg or kubernetes backend have one address.
		if from := member.MovedFrom; q.External.Env[from] != nil && !slices.Contains(member.Ties.StateSharers, from) {
			member.MovedFrom = located.MovedFrom
		}
	}
	return err
}

// readAddressVariables returns salted digests instead of values, because the scan evaluates unreviewed code.
func (rd *reader) readAddressVariables(ctx context.Context, keys []string) (map[string]map[string]string, error) {
	stacks, err := rd.Store.RepositoryStacks(ctx, rd.repository.ID)
	if err != nil {
		return nil, err
	}

	all, salt := map[string]map[string]string{}, rand.Text()
	names := slices.Concat(scan.AddressVariables(), []string{stack.WorkspaceVariable}, initOptions)
	for _, key := range keys {
		// A stack whose variables cannot be used has no runs either.
		env, err := rd.Control.StackEnvironment(ctx, stacks[key].Stack, names)
		if err != nil && control.Retryable(err) {
			return nil, err
		}
		options := env[initOptions[0]] + env[initOptions[1]]
		maps.DeleteFunc(env, func(name, value string) bool { return value == "" || slices.Contains(initOptions, name) })
		for name, value := range env {
			env[name] = digestPrefixes[name] + rollout.ShortDigest(salt, credentials().ReplaceAllString(value, ""), options)
			all[key] = env
		}
	}
	return all, nil
}

// initOptions can override any part of an address, so stacks that differ in them never count as sharers.
var initOptions = []string{"TF_CLI_ARGS", "TF_CLI_ARGS_init"}

// digestPrefixes give a digest the syntax that the scan expects of a variable.
var digestPrefixes = map[string]string{"TF_HTTP_ADDRESS": "https://", "PG_CONN_STR": "host="}

// credentials matches the parts of a URL or connection string that do not select a state.
var credentials = lazy.Regexp(`[^/]*@|[ ?&]?\b(user|password|ssl\w*)=[^ &]*`)
