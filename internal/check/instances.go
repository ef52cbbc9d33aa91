package check

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
)

// groupResults returns the distinct results, and the [Result.Instance] of each one's repetitions.
// Scanners repeat a result for each instance that has the fault.
func groupResults(results []Result) (distinct []Result, instances map[Result][]string) {
	instances = make(map[Result][]string, len(results))
	for _, r := range results {
		instance := r.Instance
		r.Instance = ""
		if instances[r] == nil {
			distinct = append(distinct, r)
		}
		instances[r] = append(instances[r], instance)
	}
	return distinct, instances
}

// splitTargets returns the resource instances that a scanner's report shows to be at fault, and the suspects: instances
// among which the report does not say which are at fault. reported has an entry for each repetition of the result.
func splitTargets(targets []target, reported []string) (faulty, suspects []target) {
	if len(reported) == 1 && reported[0] != "" { // the scanner may name the module call without an instance key
		inCall := slices.DeleteFunc(slices.Clone(targets), func(t target) bool { return blockOf(t.address) != reported[0] })
		if len(inCall) > 0 {
			targets = inCall
		}
	}
	unmatched := map[string]int{}
	for _, address := range reported {
		unmatched[address]++
	}
	for _, t := range targets {
		if t.address != "" && unmatched[t.address] > 0 {
			faulty = append(faulty, t)
			delete(unmatched, t.address)
		} else {
			suspects = append(suspects, t)
		}
	}
	remaining, agrees := 0, true
	for address, n := range unmatched {
		remaining += n
		// An unknown instance key suggests that the scanner used other variable values than the plan.
		agrees = agrees && !strings.Contains(address, "[")
	}
	switch {
	case remaining == 0:
		return faulty, nil
	case len(suspects) == 1 && !strings.Contains(suspects[0].address, "["):
		return targets, nil
	// A scanner reports each instance only once, so the remaining reports cover all suspected instances.
	case agrees && (len(suspects) == 1 || remaining == len(suspects)):
		return targets, nil
	}
	return faulty, suspects
}

func blockOf(address string) string {
	if !strings.Contains(address, "[") {
		return address
	}
	return (&plan.Change{Address: address}).BlockAddress()
}

// blockFindings handles a scanner result that is about some of the instances in suspects, without saying which. It
// returns one finding on their resource block, or nil if the result counts for none of them. If exceptions cover every
// instance for which the result counts, it returns a finding for each of those instances instead.
func (s Subject) blockFindings(r Result, suspects []target) []api.Finding {
	counts := func(t target) bool { return s.counts(r, t) }
	first := slices.IndexFunc(suspects, counts)
	if first < 0 {
		return nil
	}
	r.Message += " (the report does not say which instance)"
	address := blockOf(suspects[0].address)
	// The suspects are ordered by module call, so comparing the first and the last is enough.
	if blockOf(suspects[len(suspects)-1].address) != address {
		address = "module.*." + r.Block
		// No address pattern covers a block in both the root module and called modules, so name the block in the
		// message.
		if slices.ContainsFunc(suspects, func(t target) bool { return blockOf(t.address) == r.Block }) {
			address, r.Message = "", r.Message+" (in "+r.Block+")"
		}
	}
	onBlock := []api.Finding{newFinding(r, target{address: address})}
	if s.isExcepted == nil || r.Suppressed || s.isExcepted(onBlock[0]) {
		return onBlock
	}
	var excepted []api.Finding
	for _, t := range suspects[first:] {
		if !counts(t) {
			continue
		}
		f := newFinding(r, t)
		if !s.isExcepted(f) {
			return onBlock
		}
		excepted = append(excepted, f)
	}
	return excepted
}

type stateModule struct {
	Resources []struct{ Address, Mode string }
	Children  []stateModule `json:"child_modules"`
}

// listStateInstances returns the addresses of the managed resources in a plan's prior state, by block. The state is
// needed because a targeted plan lists no change for most resources.
func listStateInstances(p *plan.Plan) map[string][]string {
	var document struct {
		State struct {
			Values struct {
				Root stateModule `json:"root_module"`
			}
		} `json:"prior_state"`
	}
	if json.Unmarshal(p.Raw, &document) != nil {
		return nil // without the instances, findings name the resource block instead
	}
	instances := map[string][]string{}
	seen := map[string]bool{} // a deposed object repeats its address
	for queue := []stateModule{document.State.Values.Root}; len(queue) > 0; queue = append(queue[1:], queue[0].Children...) {
		for _, r := range queue[0].Resources {
			if r.Mode == "managed" && !seen[r.Address] {
				seen[r.Address] = true
				block := blockOf(r.Address)
				instances[block] = append(instances[block], r.Address)
			}
		}
	}
	return instances
}

// coverBlocks widens exceptions in two ways. An exception for every instance, such as module.m[*].vm.a[*], also covers
// a finding on a block whose instances are not known. An exception for a block also covers its instances. Whether a
// scanner names the block or an instance can differ from run to run.
func coverBlocks(matcher policy.ExceptionMatcher) policy.ExceptionMatcher {
	return func(f api.Finding) *api.Exception {
		exception := matcher(f)
		if exception == nil && strings.Contains(f.Address, "[") {
			f.Address = blockOf(f.Address)
			return matcher(f)
		}
		if exception != nil || f.Action != configAction {
			return exception
		}
		for _, f.Address = range withAnyKeys(f.Address) {
			if exception := matcher(f); exception != nil {
				return exception
			}
		}
		return nil
	}
}

// withAnyKeys returns variants of a block's address, with a placeholder instance key in each combination of the places
// that can have a key. Only the wildcard * in an exception matches the placeholder.
func withAnyKeys(block string) []string {
	const anyKey, maxAddresses = "[(every instance)]", 32
	steps := strings.Split(block, ".")
	addresses := []string{steps[0]}
	for i := 1; i < len(steps); i++ {
		takesKey := i == len(steps)-1 || i%2 == 1 && steps[i-1] == "module"
		for j := range len(addresses) {
			addresses[j] += "." + steps[i]
			if takesKey && len(addresses) < maxAddresses {
				addresses = append(addresses, addresses[j]+anyKey)
			}
		}
	}
	return addresses
}
