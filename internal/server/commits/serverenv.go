package commits

import (
	"context"
	"crypto/rand"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// addSharersByVariables finds the stacks that share a state with a stack of the rollout because of the server's
// variables, as when a stack and its copy get the same TF_HTTP_ADDRESS. It repeats the scan q with those variables,
// because a new stack has variables only after the first scan has created it on the server.
func (rd *reader) addSharersByVariables(ctx context.Context, m *mirror, q scanRequest, r *hosted.Rollout, unlocated []string) error {
	if q.Drift || !slices.ContainsFunc(unlocated, func(key string) bool { return r.Member(key) != nil }) {
		return nil
	}
	if err := rd.readAddressVariables(ctx, unlocated, &q.External); err != nil || (len(q.External.Env) < 2 && len(q.External.Inputs) == 0) {
		return err
	}

	found, err := rd.scanRepository(ctx, m, q)
	located := slices.Collect(maps.Keys(q.External.Env))
	for _, rescanned := range found.Members {
		if member := r.Member(rescanned.Key); member != nil {
			member.ObserveRescan(rescanned, located)
		}
	}
	return err
}

// inputBytesMax is the longest input variable that the scan evaluates. It compares longer ones by digest.
const inputBytesMax = 4 << 10

// readAddressVariables adds to x the server's variables that can determine the state address of each stack. A value
// that may be secret is replaced with a salted digest, because the scan that gets x evaluates unreviewed code.
func (rd *reader) readAddressVariables(ctx context.Context, keys []string, x *scan.External) error {
	stacks, err := rd.Store.RepositoryStacks(ctx, rd.repository.ID)
	if err != nil {
		return err
	}

	x.Env = map[string]map[string]string{}
	x.Inputs = map[string]map[string]scan.Input{}
	salt := rand.Text()
	names := slices.Concat(scan.AddressVariables(), []string{stack.WorkspaceVariable}, initOptions)
	for _, key := range keys {
		// A permanent error in a stack's variables is ignored, because such a stack cannot have runs either.
		variables, err := rd.Control.PlanVariables(ctx, stacks[key].Stack)
		if err != nil && control.Retryable(err) {
			return err
		}

		env := map[string]string{}
		for _, v := range variables {
			if !v.Env || !slices.Contains(names, v.Key) {
				continue
			}
			if env[v.Key] = digestVariable(salt, v.Key, v.Value); env[v.Key] != "" {
				x.Env[key] = env
			}
		}
		if inputs := selectInputs(salt, variables); len(inputs) > 0 {
			x.Inputs[key] = inputs
		}
	}
	return nil
}

func selectInputs(salt string, variables []attempt.Variable) map[string]scan.Input {
	inputs := map[string]scan.Input{}
	for _, v := range variables {
		name, prefixed := strings.CutPrefix(v.Key, "TF_VAR_")
		_, set := inputs[name]
		isInput := v.Env == prefixed
		overridden := v.Env && set
		if !isInput || overridden || v.ApplyOnly {
			continue
		}
		if v.Sensitive || len(v.Value) > inputBytesMax {
			v.Value = rollout.ShortDigest(salt, v.Value)
			v.HCL = false
		}
		inputs[name] = scan.Input{Text: v.Value, HCL: v.HCL, Env: v.Env}
	}
	return inputs
}

// digestVariable keeps only as much of a value as the scan needs to compare it.
func digestVariable(salt, name, value string) string {
	digest := func(name, value string) string {
		return digestPrefixes[name] + rollout.ShortDigest(salt, credentials().ReplaceAllString(value, ""))
	}
	if value != "" && !slices.Contains(initOptions, name) {
		return digest(name, value)
	}

	var options []string
	for _, match := range backendConfig().FindAllStringSubmatch(value, -1) {
		entry := strings.NewReplacer(`"`, "", "'", "").Replace(match[1])
		if attribute, text, assigns := strings.Cut(entry, "="); assigns { // an entry without "=" names a file
			entry = attribute + "=" + digest(attribute, text)
		}
		options = append(options, "-backend-config="+strconv.Quote(entry))
	}
	return strings.Join(options, " ")
}

var (
	initOptions   = []string{"TF_CLI_ARGS", "TF_CLI_ARGS_init"}
	backendConfig = lazy.Regexp(`-backend-config[= ]+("[^"]*"|'[^']*'|\S+)`)
)

// digestPrefixes are put before the digest that replaces a variable or backend attribute, so that the scan can still
// parse it as a URL or connection string.
var digestPrefixes = map[string]string{"TF_HTTP_ADDRESS": "https://", "PG_CONN_STR": "host=", "address": "https://", "conn_str": "host="}

// credentials matches the parts of a URL or connection string that do not select a state.
var credentials = lazy.Regexp(`[^/]*@|[ ?&]?\b(user|password|ssl\w*)=[^ &]*`)
