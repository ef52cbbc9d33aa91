// Package gate decides whether a plan may be applied, and creates and verifies warrants and overrides
// (docs/concepts/warrant.md). It is pure. Any missing or unknown fact is a refusal.
//
// # Two questions
//
// An apply passes two checks, in this order.
//
//  1. May this caller start it? That depends on people and on the team's declarations: approvals, branch protection,
//     locks and pauses. An entry point only states a request. On a server, admit in package rollout/flow answers it,
//     and in a checkout, Admit in package rollout does. A table test beside each crosses entry points with protections.
//  2. Is this the plan that was checked? That depends only on the plan, and [Decide] answers it for one stack, just
//     before the tool starts. Every path to an apply ends here.
//
// # The warrant
//
// After a plan's policies have run, [Issue] binds their verdicts to the digests of the plan and of its inputs. The
// result is a warrant. A plan that a policy has refused, or could not evaluate, gets none.
//
// Before the apply, the caller observes the inputs again and passes both versions to [Decide] as [Facts]. It refuses:
//
//   - a warrant that was altered, or that rests on another stack's unapplied outputs;
//   - an input that has changed since the plan;
//   - a failed policy, unless it is advisory, or soft-mandatory with an override of that very result;
//   - on a server, a run that lacks its required approvals.
//
// A checkout evaluates the policies again, and a server uses the warrant's verdicts.
//
// A [Decision] lists every refusal, so that a user can fix them all at once. Its zero value refuses.
package gate
