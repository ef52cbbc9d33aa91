package hosted

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
)

// lastingFields are the public fields of a stack that a new run leaves alone.
var lastingFields = strings.Fields(`
	Key Stack StackName Wave Environment EnvironmentOrder PromotedFrom Reasons After Skip Linked Operation Behind LockedBy Overlaps Waiting
	RunCancelled GateRefused

	Moves Summary Causes OutputChanges Changes ChangesOmitted Findings FindingLayout FindingsOmitted
	Plan Difference SinceApproval ApprovalNote Review`)

func setNonZero(v reflect.Value) {
	switch v.Kind() {
	case reflect.String:
		v.SetString("earlier")
	case reflect.Int:
		v.SetInt(1)
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
	default:
		v.Set(reflect.New(v.Type().Elem()))
	}
}

func TestNewRunDecidesEveryPublicField(t *testing.T) {
	var before v1.RolloutStack
	for _, value := range reflect.ValueOf(&before).Elem().Fields() {
		setNonZero(value)
	}
	m := &Member{RolloutStack: before}
	new(Rollout).StartPlan(m, "run", "url", time.Time{})

	for field, value := range reflect.ValueOf(m.RolloutStack).Fields() {
		kept := reflect.DeepEqual(value.Interface(), reflect.ValueOf(before).FieldByIndex(field.Index).Interface())
		if kept != slices.Contains(lastingFields, field.Name) {
			t.Errorf("%s: either replace it in showNewRun, or list it in lastingFields", field.Name)
		}
	}
}

func TestNewRunKeepsOnlyTheLastResult(t *testing.T) {
	started := time.Unix(1, 0)
	m := &Member{
		RolloutStack: v1.RolloutStack{Run: "earlier"},
		CurrentRun:   CurrentRun{Granted: true, Events: 3, CancelledBy: "ann"},
		LastResult:   LastResult{NewOutputs: true},
		History:      History{Plans: 1, AppliedAt: 2},
	}
	(&Rollout{Applies: 2, Selected: []string{"db"}}).StartPlan(m, "run", "url", started)

	want := CurrentRun{PlanStarted: started, PlannedAt: 2, Replanned: true, Reviewed: "earlier"}
	if !reflect.DeepEqual(m.CurrentRun, want) {
		t.Errorf("the run is %+v, want %+v", m.CurrentRun, want)
	}
	if !m.NewOutputs || m.History != (History{Plans: 2, AppliedAt: 2}) {
		t.Errorf("the last result is %+v, and the history %+v", m.LastResult, m.History)
	}
}
