package shown

import (
	"fmt"
	"testing"

	"github.com/assize-iac/assize/internal/plan/estatetest"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/report/review"
)

func compareWithRecord(t *testing.T, shown, now []Change) (losses, others []Change) {
	t.Helper()
	line, whole := Record{Stacks: map[string][]Change{"stack": shown}}.Encode()
	record, _, err := Decode(line)
	if err != nil || !whole {
		t.Fatalf("the record is whole: %t (%v)", whole, err)
	}
	return Unreviewed(record.Stacks["stack"], now)
}

func TestUnreviewedInEstate(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		shown, now string
		edits      []estatetest.Edit // of the code behind the second plan
		want       string            // the losses, and the other changes
	}{
		{shown: "app-create", now: "app-create", want: "[] []"},
		{shown: "data-tag-1", now: "data-tag-2", want: "[] []"},
		{shown: "app-tag-1", now: "app-tag-2", want: "[] []"},
		{shown: "data-destroy-database-1", now: "data-destroy-database-2", want: "[] []"},
		{shown: "data-destroy-database-1", now: "data-destroy-database-resized", want: "[destroy module.database.aws_db_instance.this[0]] [update module.orders.aws_sqs_queue.this[0]]"},
		{shown: "releases-image", now: "releases-image", want: "[] []"},
		{shown: "roles-rotate", now: "roles-rotate", want: "[] []"},
		{shown: "releases-retire", now: "releases-retire", want: "[] []"},
		{shown: "releases-image", now: "releases-retire", want: "[destroy module.billing.helm_release.this] []"},
		{
			shown: "app-own-arn", now: "app-own-arn", edits: []estatetest.Edit{estatetest.Replace(estatetest.App+"/main.tf", `"debug"`, `"trace"`)},
			want: "[] [replace module.api.aws_ecs_task_definition.this[0]]",
		},
	} {
		shown := Outline(estatetest.Supplemented(t, tt.shown), "lineage", review.Options{Folds: true}, false)
		now := Outline(estatetest.Supplemented(t, tt.now, tt.edits...), "lineage", review.Options{Folds: true}, false)
		if got := fmt.Sprint(compareWithRecord(t, shown, now)); got != tt.want {
			t.Errorf("%s and %s: got %s, want %s", tt.shown, tt.now, got, tt.want)
		}
	}
}

func TestMaskedDestroyIsNotShown(t *testing.T) {
	t.Parallel()
	p := decodeChange(t, `db.a[\"legacy.example.com\"]`, "db", change(`"delete"`, `{"id":"one"}`, "null"))
	for text, want := range map[string]int{"example.com": 1, "another-secret": 0} {
		outline := Outline(p.WithSecrets(secret.Given(text)), "lineage", review.Options{}, false)
		if losses, _ := compareWithRecord(t, outline, outline); len(losses) != want {
			t.Errorf("with the secret %s: got the losses %v", text, losses)
		}
	}
}

func TestAcceptCodeNamesOneMaskedObject(t *testing.T) {
	t.Parallel()
	code := func(key, lineage string) string {
		p := decodeChange(t, `db.a[\"`+key+`\"]`, "db", change(`"delete"`, `{"id":"`+key+`"}`, "null"))
		outline := Outline(p.WithSecrets(secret.Given(key)), lineage, review.Options{}, false)
		return AcceptCode("db", "base", outline)
	}
	first := code("Xk29-first-Qz", "one")
	if again := code("Xk29-first-Qz", "one"); again != first {
		t.Errorf("the same destroy has the codes %s and %s", first, again)
	}
	if code("Pm47-second-Wy", "one") == first {
		t.Error("the code accepts the destroy of another object")
	}
	if code("Xk29-first-Qz", "two") == first {
		t.Error("the secret can be guessed from the code without the state")
	}
}

func TestHelperAfterUnreviewedEdit(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		isEdited, isReleasedRecord bool
		wantLosses                 bool
	}{
		{},
		{isReleasedRecord: true},
		{isEdited: true, wantLosses: true},
		{isEdited: true, isReleasedRecord: true, wantLosses: true},
	} {
		shown := Outline(estatetest.Supplemented(t, "app-tag-1"), "lineage", review.Options{Folds: true}, false)
		for i := range shown {
			shown[i].PrecedesUnreviewedEdit = tt.isEdited
			if shown[i].IsLoss() {
				shown[i].Object = "before another apply"
			}
			if tt.isReleasedRecord {
				shown[i].Code = nil
				shown[i].Old = nil
			}
		}
		now := Outline(estatetest.Supplemented(t, "app-tag-2"), "lineage", review.Options{Folds: true}, false)
		if losses, _ := Unreviewed(shown, now); len(losses) > 0 != tt.wantLosses {
			t.Errorf("%+v: got the losses %v", tt, losses)
		}
	}
}
