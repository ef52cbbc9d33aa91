package state

import (
	"errors"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

var digest = strings.Repeat("0123456789abcdef", 2)

// other is an MD5 that no head in these tests has.
var other = strings.Repeat("f", 32)

// TestCheckWrite is the table of docs/reference/state.md#writes.
func TestCheckWrite(t *testing.T) {
	t.Parallel()
	head := &Head{Serial: 5, Lineage: "l", MD5: digest}
	for name, c := range map[string]struct {
		head     *Head
		w        Write
		seen     bool
		decision Decision
		reason   Reason
	}{
		"the first":                         {nil, Write{Serial: 7, Lineage: "any", MD5: other}, false, Accept, Fits},
		"the first by force":                {nil, Write{Serial: 0, MD5: other, Force: true}, false, Accept, Fits},
		"the next":                          {head, Write{Serial: 6, Lineage: "l", MD5: other}, false, Accept, Fits},
		"the next, by force":                {head, Write{Serial: 6, Lineage: "l", MD5: other, Force: true}, false, Accept, Fits},
		"a gap in the serials":              {head, Write{Serial: 60, Lineage: "l", MD5: other}, false, Accept, Fits},
		"one without a lineage":             {head, Write{Serial: 6, MD5: other}, false, Accept, Fits},
		"the same":                          {head, Write{Serial: 5, Lineage: "l", MD5: digest}, false, Replay, Fits},
		"the same by force":                 {head, Write{Serial: 5, Lineage: "l", MD5: digest, Force: true}, false, Replay, Fits},
		"the same, read before":             {head, Write{Serial: 5, Lineage: "l", MD5: digest}, true, Replay, Fits},
		"the same serial":                   {head, Write{Serial: 5, Lineage: "l", MD5: other}, false, Refuse, Serial},
		"a lower serial":                    {head, Write{Serial: 4, Lineage: "l", MD5: digest}, false, Refuse, Serial},
		"another lineage":                   {head, Write{Serial: 6, Lineage: "m", MD5: other}, false, Refuse, Lineage},
		"same bytes, another lineage":       {head, Write{Serial: 5, Lineage: "m", MD5: digest}, false, Refuse, Lineage},
		"a lower serial by force":           {head, Write{Serial: 4, Lineage: "l", MD5: other, Force: true}, false, Override, Serial},
		"another lineage by force":          {head, Write{Serial: 6, Lineage: "m", MD5: other, Force: true}, false, Override, Lineage},
		"a lower serial, read before":       {head, Write{Serial: 4, Lineage: "l", MD5: other}, true, Override, Serial},
		"another lineage, read before":      {head, Write{Serial: 6, Lineage: "m", MD5: other}, true, Override, Lineage},
		"next serial, head without lineage": {&Head{Serial: 5, MD5: digest}, Write{Serial: 6, Lineage: "l", MD5: other}, false, Accept, Fits},
		"same serial, head without lineage": {&Head{Serial: 5, MD5: digest}, Write{Serial: 5, Lineage: "l", MD5: digest}, false, Replay, Fits},
	} {
		if decision, reason := CheckWrite(c.head, c.w, c.seen); decision != c.decision || reason != c.reason {
			t.Errorf("%s: %s %s, want %s %s", name, decision, reason, c.decision, c.reason)
		}
	}
}

// TestAcceptedWritesFollowHead covers writes without force, and requires each refusal to have a reason
// and a code.
func TestAcceptedWritesFollowHead(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		words := rapid.SampledFrom([]string{"", "l", "m"})
		sums := rapid.SampledFrom([]string{digest, other})
		serials := rapid.Int64Range(0, 3)
		head := &Head{Serial: serials.Draw(t, "head"), Lineage: words.Draw(t, "head's"), MD5: sums.Draw(t, "its md5")}
		w := Write{Serial: serials.Draw(t, "serial"), Lineage: words.Draw(t, "lineage"), MD5: sums.Draw(t, "md5"), Force: rapid.Bool().Draw(t, "force")}
		seen := rapid.Bool().Draw(t, "seen")
		decision, reason := CheckWrite(head, w, seen)
		same := head.Lineage == "" || w.Next(head) == head.Lineage
		switch decision {
		case Accept:
			if w.Serial <= head.Serial || !same {
				t.Fatal("accepted a write that does not follow the head")
			}
		case Replay:
			if w.Serial != head.Serial || w.MD5 != head.MD5 || !same {
				t.Fatal("replayed a write that differs from the head")
			}
		case Override:
			if reason == Fits || !w.Force && !seen || reason != w.Over(head) {
				t.Fatal("unexpected override")
			}
		case Refuse:
			var refused *Refused
			err := reason.Refusal(head, w)
			if !errors.As(err, &refused) || refused.Reason != reason || err.Hint == "" {
				t.Fatalf("%v", err)
			}
			if code := problem.Code(err); code != api.Stale && code != api.Conflict {
				t.Fatalf("%v is %s", err, code)
			}
		}
	})
}

func TestCheck(t *testing.T) {
	t.Parallel()
	for name, w := range map[string]Write{
		"negative serial":              {Serial: -1, MD5: digest},
		"no md5":                       {Serial: 1},
		"md5 in capitals":              {MD5: strings.ToUpper(digest)},
		"a long lineage":               {MD5: digest, Lineage: strings.Repeat("l", 256)},
		"a lineage with a line":        {MD5: digest, Lineage: "a\nb"},
		"a lineage with a zero":        {MD5: digest, Lineage: "a\x00b"},
		"a lineage with invalid UTF-8": {MD5: digest, Lineage: "a\xff"},
	} {
		if err := w.Check(); problem.Code(err) != api.Invalid {
			t.Errorf("%s: %v", name, err)
		}
	}
	if err := (Write{Serial: 0, MD5: digest, Lineage: "8094ef40-1dbd-95cd-1f60-bb25d84d883b"}).Check(); err != nil {
		t.Error(err)
	}
}
