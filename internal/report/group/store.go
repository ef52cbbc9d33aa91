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
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/report/review"
)

// Diffs holds each distinct change of a rollout once, by a digest of its content.
type Diffs map[string]v1.Diff

// valuesHidden is the note that replaces the rows of a stack that has plan_output: summary.
const valuesHidden = "values are not shown (plan_output: summary)"

// contextHidden is the note that ends a merged change if the resources that share the change differ in their unchanged
// values, or in the number of those values.
const contextHidden = "(unchanged values differ between these resources; see their runs)"

// Add stores the changes of one stack in d, and returns the list that refers to them by ID. With summaryOnly, it stores no
// attribute values. Equal changes to long values are merged only if the items were made with [review.Options.Folds].
func (d Diffs) Add(items []review.Item, summaryOnly bool) (list v1.ChangeList) {
	position := map[string]int{}
	for _, it := range items {
		diff := newDiff(it, review.TextOptions{Shared: true}, summaryOnly)
		id := d.changeID(it, diff, summaryOnly)
		own := newDiff(it, review.TextOptions{}, summaryOnly)
		switch stored, repeated := d[id]; {
		case !repeated || slices.Equal(stored.Rows, own.Rows) && stored.RowsOmitted == own.RowsOmitted:
			diff = own // every resource with this change so far has the same unchanged values
		case !summaryOnly:
			if rows, alike := commonRows(review.StoredRows(stored), review.StoredRows(own)); alike && RankOf(it.Kinds) == Destructive {
				diff = v1.Diff{Kinds: it.Kinds, Cause: own.Cause, RowsOmitted: own.RowsOmitted}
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

// differingValue replaces an attribute's value in a merged change if the destroyed or replaced objects have different
// values.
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
	diff := v1.Diff{Kinds: it.Kinds, Cause: diffCause(it.Cause)}
	// The notes of imports and checks hold IDs and messages, which are values that plan_output: summary must hide.
	if !summaryOnly || !slices.Contains(it.Kinds, "import") && it.Kind() != "check" {
		for _, note := range it.Notes {
			review.StoreRows(&diff, noteRow(note))
		}
	}
	if len(it.ForcedBy) > 0 && !summaryOnly { // an attribute path can contain a map's keys, which are values
		review.StoreRows(&diff, noteRow("replacement forced by "+strings.Join(it.ForcedBy, ", ")))
	}
	if summaryOnly {
		review.StoreRows(&diff, review.Row{Op: '#', Text: valuesHidden, Layout: v1.RowLayout{ValuesHidden: true}})
		return diff
	}
	if o.Shared && it.Kind() == "destroy" { // the old values belong to one object, so a shared diff only counts them
		diff.RowsOmitted = len(it.Rows(review.TextOptions{})) + it.Omitted
		return diff
	}
	review.StoreRows(&diff, it.Rows(o)...)
	diff.RowsOmitted = it.Omitted
	return diff
}

// changeID returns an ID that is equal for changes which a reviewer can read as one change. Only updates can share an ID
// across addresses, because creating or destroying a different resource is a different change.
func (d Diffs) changeID(it review.Item, shared v1.Diff, summaryOnly bool) string {
	var scope string
	switch kind := it.Kind(); {
	case kind == "destroy":
		scope = it.Address + "\n" + strconv.Itoa(shared.RowsOmitted)
	case shared.RowsOmitted > 0: // the omitted rows could differ, so this change merges with no other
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
	return shortDigest(strings.Join(shared.Kinds, ",") + page.DescribeCause(it.Cause) + "\n" + scope + "\n" + strings.Join(shared.Rows, "\n"))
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

// unfoldedValues returns the text of an item's rows, including the parts of values that are normally folded away. whole is
// false if even that text leaves out a part of a value.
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

// Limits of the addresses and the diff rows that one rollout stores, in bytes.
const (
	addressesMax = 1 << 20
	rowsMax      = 512 << 10
	useOverhead  = 120 // the JSON around one [v1.DiffUse] and its diff
)

// Trim removes the diffs that no stack uses. It then shortens the remaining rows and address lists to the storage limits,
// starting with the least important changes, and counts what it removes. Elements of reviews may be nil.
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

// A Rank orders changes by importance. When space is limited, changes of a lower Rank get it first.
type Rank int

// The ranks of changes, from the most important to the least important.
const (
	Destructive Rank = iota
	FailedCheck
	Update // an update, or any other change that has no rank of its own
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
