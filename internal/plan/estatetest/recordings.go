package estatetest

import "testing"

// The directories of the estate's stacks.
const (
	Network     = "live/dev/network"
	Data        = "live/dev/data"
	App         = "live/dev/app"
	ProdNetwork = "live/prod/network"
	ProdData    = "live/prod/data"
	ProdApp     = "live/prod/app"
)

// The dummy values of TF_VAR_database_password. Only the plan data-rotate-password has the second.
const (
	Password        = "Zq7vK2mXw9RtB4nLp8Hs"
	RotatedPassword = "Fy3cJ6dNg5VuA1eTk0Wm"
)

// A Recording describes a recorded plan.
type Recording struct {
	Name  string
	Stack string
	Edits []Edit // the edits to the test estate's sources from which the plan was made
}

// Find returns the recording with a name. Checkout(t, Find(t, name).Edits...) has the code of its plan.
func Find(t testing.TB, name string) Recording {
	t.Helper()
	for _, r := range Recordings() {
		if r.Name == name {
			return r
		}
	}
	t.Fatalf("the estate has no plan %q", name)
	return Recording{}
}

// Recordings returns every recorded plan. testdata/estate/README.md describes them.
func Recordings() []Recording { return append(listShopRecordings(), listPlatformRecordings()...) }

func listShopRecordings() []Recording {
	addGroup := CallModule(Network, "security-group", "bastion", "vpc_id = module.vpc.id")
	openSSH := InsertAfter("modules/security-group/main.tf", "vpc_id = var.vpc_id", `  ingress {
    protocol    = "tcp"
    from_port   = 22
    to_port     = 22
    cidr_blocks = ["0.0.0.0/0"]
  }`)
	tagData := []Edit{AddDefaultTag(Data, "CostCenter", "retail")}
	tagApp := []Edit{AddDefaultTag(App, "CostCenter", "retail"), Remove(App + "/builds")}
	destroyDatabase := []Edit{
		Remove(Data + "/database.tf"),
		Replace(Data+"/outputs.tf", "module.database.host", "null"),
		Replace(Data+"/outputs.tf", "module.database.database", "null"),
		Replace(Data+"/outputs.tf", "module.database_secret.arn", "null"),
	}
	useOwnARN := []Edit{
		CallModule(App, "queue", "refunds"),
		InsertAfter(App+"/main.tf", "local.data.orders_queue.url", "    REFUNDS_QUEUE = module.refunds.arn"),
		InsertAfter(App+"/main.tf", "[local.data.orders_queue.arn] },", `    { actions = ["sqs:ReceiveMessage"], resources = [module.refunds.arn] },`),
		Replace(App+"/main.tf", `"info"`, `"debug"`),
	}

	return []Recording{
		{"network-create", Network, nil},
		{"network-untouched", Network, nil},
		{"network-tag", Network, []Edit{AddDefaultTag(Network, "CostCenter", "retail")}},
		{"network-add-group", Network, []Edit{addGroup}},
		{"network-add-group-ssh", Network, []Edit{addGroup, openSSH}},
		{"network-console-edit", Network, nil},

		{"data-create", Data, nil},
		{"data-untouched", Data, nil},
		{"data-tag-1", Data, tagData},
		{"data-tag-2", Data, tagData},
		{"data-destroy-database-1", Data, destroyDatabase},
		{"data-destroy-database-2", Data, destroyDatabase},
		{"data-drop-queue", Data, []Edit{Remove(Data + "/emails.tf")}},
		{"data-rotate-password", Data, nil},
		{"data-autoscaled", Data, nil},
		{"data-console-edit", Data, nil},
		{"data-destroy-database-resized", Data, destroyDatabase},

		{"app-create", App, nil},
		{"app-untouched", App, nil},
		{"app-image", App, []Edit{Replace(App+"/main.tf", ":1.4.0", ":1.5.0")}},
		{"app-own-arn", App, useOwnARN},
		{"app-take-queue", App, []Edit{Remove(Data + "/emails.tf"), CallModule(App, "queue", "emails")}},
		{"app-release", App, []Edit{Replace("functions/thumbnails/main.py", "200", "320")}},
		{"app-tag-1", App, tagApp},
		{"app-tag-2", App, tagApp},

		{"prod-data-add-queue", ProdData, []Edit{CallModule(ProdData, "queue", "invoices")}},
	}
}
