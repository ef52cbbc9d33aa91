package group

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"strconv"
	"strings"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report/budget"
	"github.com/assize-iac/assize/internal/report/review"
)

// Diffs holds each distinct change of a rollout once, by a digest of its content.
type Diffs map[string]v1.Diff

// valuesHidden is the note that replaces the rows of a stack that has plan_output: summary.
const valuesHidden = "values are not shown (plan_output: summary)"

// contextHidden is the note that ends a change whose objects differ in their unchanged values, or in
// the number of those values.
const contextHidden = "(unchanged values differ between these resources; see their runs)"

// Add stores the changes of one stack and returns the references to them. With
// summaryOnly it stores no value. Changes to long values merge only if the items were
// made with [review.Options.Folds].
func (d Diffs) Add(items []review.Item, summaryOnly bool) (list v1.ChangeList) {
	position := map[string]int{}
	for _, it := range items {
		diff := newDiff(it, review.TextOptions{Shared: true}, summaryOnly)
		id := d.changeID(it, diff, summaryOnly)
		own := newDiff(it, review.TextOptions{}, summaryOnly)
		switch stored, repeated := d[id]; {
		case !repeated || slices.Equal(stored.Rows, own.Rows) && stored.RowsOmitted == own.RowsOmitted:
			diff = own // the unchanged values are the same in all objects so far
		case !summaryOnly:
			if rows, alike := commonRows(review.StoredRows(stored), review.StoredRows(own)); alike && RankOf(it.Kinds) == Destructive {
				diff = v1.Diff{Kinds: it.Kinds, RowsOmitted: own.RowsOmitted}
				review.StoreRows(&diff, rows...)
			} else if it.Kind() != "destroy" {
				review.StoreRows(&diff, noteRow(contextHidden))
			}
		}
		d[id] = diff
		i, listed := position[id]
		if !listed {
			i, position[id] = len(list.Listed), len(list.Listed)
			list.Listed = append(list.Listed, v1.DiffUse{Diff: id})
		}
		list.Listed[i].Addresses = append(list.Listed[i].Addresses, it.Address)
	}
	return list
}

// differingValue stands for a value in which the destroyed objects of a group differ.
const differingValue = "(differs by stack; see each run)"

// commonRows merges the rows of two destroyed or replaced objects, if they differ only in values.
func commonRows(first, second []review.Row) (rows []review.Row, alike bool) {
	if len(first) != len(second) {
		return nil, false
	}
	for i, row := range first {
		if row.String() != second[i].String() {
			if row, alike = review.MergeRows(row, second[i], differingValue); !alike {
				return nil, false
			}
		}
		rows = append(rows, row)
	}
	return rows, true
}

func noteRow(text string) review.Row { return review.Row{Op: '#', Text: text} }

func newDiff(it review.Item, o review.TextOptions, summaryOnly bool) v1.Diff {
	diff := v1.Diff{Kinds: it.Kinds}
	// Import IDs and the messages of checks are values.
	if !summaryOnly || !slices.Contains(it.Kinds, "import") && it.Kind() != "check" {
		for _, note := range it.Notes {
			review.StoreRows(&diff, noteRow(note))
		}
	}
	if len(it.ForcedBy) > 0 && !summaryOnly { // a path can contain a map's keys
		review.StoreRows(&diff, noteRow("replacement forced by "+strings.Join(it.ForcedBy, ", ")))
	}
	if summaryOnly {
		review.StoreRows(&diff, review.Row{Op: '#', Text: valuesHidden, Layout: v1.RowLayout{ValuesHidden: true}})
		return diff
	}
	if o.Shared && it.Kind() == "destroy" { // the old values are those of one object
		diff.RowsOmitted = len(it.Rows(review.TextOptions{})) + it.Omitted
		return diff
	}
	review.StoreRows(&diff, it.Rows(o)...)
	diff.RowsOmitted = it.Omitted
	return diff
}

// changeID returns the same ID for changes that a reviewer can read as one. Only updates
// are the same at different addresses: creating or destroying another resource is another change.
func (d Diffs) changeID(it review.Item, shared v1.Diff, summaryOnly bool) string {
	var scope string
	switch kind := it.Kind(); {
	case kind == "destroy":
		scope = it.Address + "\n" + strconv.Itoa(shared.RowsOmitted)
	case shared.RowsOmitted > 0: // the rest could differ
		return d.unusedID()
	case kind != "update" && kind != "changed" || summaryOnly || len(shared.Rows) == 0 || review.ChangesOnlyMasked(it.Rows(review.TextOptions{Shared: true})):
		scope = it.Address
	}
	if it.Kind() != "destroy" && !summaryOnly && it.CutsValue() {
		values, whole := unfoldedValues(it)
		if !whole {
			return d.unusedID()
		}
		scope += values
	}
	return shortDigest(strings.Join(shared.Kinds, ",") + "\n" + scope + "\n" + strings.Join(shared.Rows, "\n"))
}

// unusedID returns the ID for a change that cannot be compared with others.
func (d Diffs) unusedID() string {
	for n := len(d); ; n++ {
		id := shortDigest(strconv.Itoa(n))
		if _, used := d[id]; !used {
			return id
		}
	}
}

// unfoldedValues returns an item's rows with the content of their folds, unless even those cut a value.
func unfoldedValues(it review.Item) (values string, whole bool) {
	var b strings.Builder
	for _, r := range it.Rows(review.TextOptions{Shared: true, Unfold: true}) {
		if r.Cut {
			return "", false
		}
		b.WriteString("\n" + string(r.Op) + r.Text)
	}
	return b.String(), true
}

func shortDigest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:16])
}

// Limits of what a rollout stores, in bytes.
const (
	addressesMax = 1 << 20
	rowsMax      = 512 << 10
	useOverhead  = 120 // the JSON around a use and its diff
)

// Trim removes the diffs that no stack uses. It then shortens what remains to the limits,
// the least important changes first, and counts what it removes. Reviews may be nil.
func (d Diffs) Trim(reviews []*v1.StackReview) {
	var lists []*v1.ChangeList
	for _, r := range reviews {
		if r != nil {
			lists = append(lists, &r.Changes, &r.Difference, &r.SinceApproval)
		}
	}
	d.trimAddresses(lists)
	rows := map[string]*budget.List{}
	var byRank [ranks][]*budget.List
	for _, use := range budget.Interleave(usesOf(lists)) {
		if rows[use.Diff] == nil {
			diff := d[use.Diff]
			rows[use.Diff] = &budget.List{Lines: diff.Rows}
			byRank[RankOf(diff.Kinds)] = append(byRank[RankOf(diff.Kinds)], rows[use.Diff])
		}
	}
	maps.DeleteFunc(d, func(id string, _ v1.Diff) bool { return rows[id] == nil })
	var steps []budget.Step
	for _, each := range []int{8 << 10, 0} {
		for _, lists := range byRank {
			steps = append(steps, budget.Step{Lists: lists, Each: each})
		}
	}
	budget.Spend(rowsMax, steps)
	for id, l := range rows {
		diff := d[id]
		diff.Rows = l.Visible()
		diff.Layout = diff.Layout[:min(len(diff.Layout), l.Shown)]
		diff.RowsOmitted += l.Hidden()
		d[id] = diff
	}
}

func usesOf(lists []*v1.ChangeList) (uses [][]v1.DiffUse) {
	for _, l := range lists {
		uses = append(uses, l.Listed)
	}
	return uses
}

func (d Diffs) trimAddresses(lists []*v1.ChangeList) {
	addresses := make([][]*budget.List, len(lists))
	rankOf := map[*budget.List]Rank{}
	for i, list := range lists {
		for _, use := range list.Listed {
			l := &budget.List{Lines: use.Addresses, Overhead: useOverhead}
			addresses[i], rankOf[l] = append(addresses[i], l), RankOf(d[use.Diff].Kinds)
		}
	}
	steps := make([]budget.Step, ranks)
	for _, l := range budget.Interleave(addresses) {
		steps[rankOf[l]].Lists = append(steps[rankOf[l]].Lists, l)
	}
	budget.Spend(addressesMax, steps)
	for i, list := range lists {
		var kept []v1.DiffUse
		for j, use := range list.Listed {
			l := addresses[i][j]
			if l.Shown > 0 {
				kept = append(kept, v1.DiffUse{Diff: use.Diff, Addresses: l.Visible()})
			}
			if l.Hidden() > 0 {
				if list.Omitted == nil {
					list.Omitted = map[string]int{}
				}
				list.Omitted[mainKind(d[use.Diff].Kinds)] += l.Hidden()
			}
		}
		list.Listed = kept
	}
}

// A Rank orders changes by their claim to space.
type Rank int

// The ranks, the most important first.
const (
	Destructive Rank = iota
	FailedCheck
	Update // and everything else that touches an existing object
	Creation
	ranks
)

// RankOf returns the rank of a change with the given kinds.
func RankOf(kinds []string) Rank {
	switch mainKind(kinds) {
	case "destroy", "replace":
		return Destructive
	case "check":
		return FailedCheck
	case "create", "read":
		return Creation
	}
	return Update
}

func mainKind(kinds []string) string {
	if len(kinds) == 0 {
		return "change"
	}
	return kinds[0]
}
