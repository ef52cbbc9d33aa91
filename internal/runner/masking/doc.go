// Package masking collects the secrets of a run, and keeps them out of its log and its report
// (docs/reference/plans.md#sensitive-values).
//
// # The model
//
// The tools hide a value only where it carries a sensitive mark, and copies lose the mark: in a provider's error, a
// provisioner's output, or the result of terraform_remote_state. Assize therefore masks by value. A text that is secret
// anywhere in a run is hidden wherever it appears, except for short and common values, which occur by coincidence.
//
// Each run of a stack has one [Secrets], which learns more as the run goes on:
//
//   - at the start, the values that the run was given, such as sensitive variables and credentials ([Secrets.Given]);
//   - from the state, and from the dependencies' plans, the values that those mark ([Secrets.NoteState], [Secrets.NoteUpstream]);
//   - from the plan, its marks before and after the change ([Secrets.NotePlan]);
//   - from the owner of each state that the stack reads, which outputs are sensitive there ([Secrets.LookUp]);
//   - from the new state, the values that the apply has generated ([Secrets.NoteApply]).
//
// Package plan/secret holds these values, and derives the mask for each kind of output. This package does the reading.
//
// # Output that comes too early
//
// The tool prints a plan before Assize can read that plan's marks. [Secrets.HoldPlan] lets the progress through, and
// holds the rest until the marks are known. If the state after a failed apply cannot be read, nothing tells which
// values are secret, so the text of the errors is withheld ([Secrets.NoteCreated]).
//
// # Limits
//
// Masking prevents accidents. It cannot stop code that encodes a secret, so unreviewed code is kept from secrets
// instead (docs/reference/secrets.md#keeping-secrets-from-unreviewed-code). Do not trace values across more states:
// where a mark is lost, the remedy is sensitive() around the read.
package masking
