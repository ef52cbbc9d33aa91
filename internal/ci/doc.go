// Package ci connects a local rollout to a CI service: the job's facts, the branch's record, the
// reasons to hold a stack, the files that outlive a job, and the reports (docs/guides/ci.md).
//
// # The record
//
// Jobs share no disk and no server. They can be late, repeated, cancelled or run out of order, so the diff of one push
// does not tell what is left to apply. Each branch therefore has a record in a Git ref on origin, with one entry for
// each stack (docs/reference/ci.md#the-record). Its type and its rules are pure, in [rollout.PipelineRecord].
//
// A pipeline uses it in three steps.
//
//  1. The plan job reads it with [Job.ReadHistory]. It plans the stacks that have changed since their last applied
//     commit, and those that are marked as pending.
//  2. Before its first change, the apply job writes that it has started on its stacks.
//  3. Afterwards, it writes its commit as applied for each stack that has nothing left to do.
//
// The record is the only authority, and a push is its compare-and-swap: [Job.UpdateRecord] reads it again and repeats
// the decision if another job has written first.
//
// # Failures
//
//   - A job that cannot read or write the record applies nothing.
//   - A job that dies between steps 2 and 3 leaves its stacks pending, so the next pipeline plans them, even after a revert.
//   - A job is refused if a newer commit has started to apply one of its stacks, because it could undo that work.
//   - If another job has changed a stack or its dependency since the plan, the stack is planned again, and applied only
//     if the approved plan covers the new one.
//   - If the record is deleted, or the branch is rewritten, the stacks have no known base, and are planned.
package ci
