package inventory

import (
	"fmt"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
)

func TestPlainNames(t *testing.T) {
	const named = `"before": {"id": "orders"}`
	withUID := func(uid string) string {
		return `"before": {"id": "default/key", "metadata": [{"uid": "` + uid + `"}]}`
	}
	inAccount := func(id string) string {
		return named + `, "before_identity": {"name": "orders", "account_id": "` + id + `"}`
	}

	for _, tt := range []struct {
		kind, destroyed, imported string
		sameKey, mayBeSame        bool
	}{
		{kind: "kubernetes_secret_v1", destroyed: withUID("1"), imported: withUID("1"), sameKey: true, mayBeSame: true},
		{kind: "kubernetes_secret_v1", destroyed: withUID("1"), imported: withUID("2")},
		{kind: "aws_iam_role_policy", destroyed: inAccount("1"), imported: inAccount("1"), sameKey: true, mayBeSame: true},
		{kind: "aws_iam_role_policy", destroyed: inAccount("1"), imported: inAccount("2")},
		{kind: "aws_iam_role_policy", destroyed: named, imported: inAccount("2"), mayBeSame: true},
		{kind: "postgresql_database", destroyed: named, imported: named, mayBeSame: true},
		{kind: "postgresql_database", destroyed: named, imported: `"before": {"id": "sales"}`},
	} {
		objectsOf := func(change string) Objects {
			p, err := plan.Decode(fmt.Appendf(nil, `{"format_version": "1.2", "planned_values": {}, "resource_changes": [
				{"address": "%s.a", "mode": "managed", "type": %[1]q, "name": "a", "change": {%s}}]}`, tt.kind, change))
			if err != nil {
				t.Fatal(err)
			}
			return ObjectsOfPlan(p)
		}
		from := objectsOf(`"actions": ["delete"], ` + tt.destroyed)
		to := objectsOf(`"actions": ["no-op"], "after": {}, "importing": {"id": "x"}, ` + tt.imported)
		sameKey := len(to.Imported) == 1 && from.Destroyed[to.Imported[0]] != ""
		if mayBeSame := from.Names[0].MayDestroy(to.Names[0]); sameKey != tt.sameKey || mayBeSame != tt.mayBeSame {
			t.Errorf("%+v: got %t and %t", tt, sameKey, mayBeSame)
		}
	}
}
