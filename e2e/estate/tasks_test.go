//go:build e2e

package estate

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan/estatetest"
)

const network, data, app = estatetest.Network, estatetest.Data, estatetest.App

// sharedTasks need both environments.
func sharedTasks() []task {
	return []task{
		{"adopt", adoptEstate},
		{"queues", swapQueues},
	}
}

// devTasks run in the checkout. Small changes share a task, because every plan costs seconds of CPU.
func devTasks() []task {
	return []task{
		{"untouched", expectNoDrift},
		{"console-edit", revertConsoleEdit},
		{"outputs", showOutputs},
		{"image", deliver(bumpImage())},
		{"app-settings", deliver(editAppSettings())},
		{"release", deliver(releaseFunction())},
		{"additions", deliver(addResources())},
		{"shared-module", deliver(editSharedModule())},
		{"database", deliver(resizeDatabase())},
		{"queue-for-app", deliver(addQueueForApp(), removeQueueForApp())},
		{"default-tag", deliver(addDefaultTag())},
		{"major-versions", deliver(upgradeModules())},
		{"password", rotatePassword},
		{"rename", deliver(renameModule())},
		{"reformat", reformat},
		{"new-output", deliver(useNewOutput())},
		{"month-end", expectNoDrift},
	}
}

func deliver(changes ...change) func(*testing.T, *month) {
	return func(t *testing.T, m *month) {
		for _, c := range changes {
			m.checkout.deliver(t, c)
		}
	}
}

func adoptEstate(t *testing.T, m *month) {
	m.checkout.expectUnchanged(t, "--all")
}

// swapQueues drops a queue of dev and adds one to production. Both are aws_sqs_queue.this[0].
func swapQueues(t *testing.T, m *month) {
	c := change{
		edits:    []estatetest.Edit{estatetest.Remove(data + "/emails.tf"), estatetest.CallModule(estatetest.ProdData, "queue", "invoices")},
		stacks:   []string{"--base", "main", "**/data"},
		destroys: 1,
		effects: []effect{
			{stack: data, shown: []string{"module.emails.aws_sqs_queue.this[0]", "shop-dev-emails"}, removed: "shop-dev-emails"},
			{stack: estatetest.ProdData, shown: []string{"shop-prod-invoices"}, stored: "shop-prod-invoices"},
		},
	}
	t.Run("comment", func(t *testing.T) {
		_, comment := m.pipeline.propose(t, "**/data", c)
		if strings.Contains(comment, "moved:") || strings.Contains(comment, "to move") {
			t.Errorf("the comment suggests a move:\n%s", comment)
		}
	})
	m.checkout.deliver(t, c)
}

func expectNoDrift(t *testing.T, m *month) {
	m.checkout.assize(t, 0, "drift", "--quiet", "live/dev/**")
}

func revertConsoleEdit(t *testing.T, m *month) {
	m.cloud.tagVPC(t)
	m.cloud.slowQueue(t)
	t.Run("drift", func(t *testing.T) {
		r := m.checkout.assize(t, 2, "drift", "--quiet", network, data)
		expectShown(t, r.command, r.output(), "module.vpc.aws_vpc.this[0]", "module.orders.aws_sqs_queue.this[0]", "visibility_timeout_seconds")
		if strings.Contains(r.output(), "aws_eip") || strings.Contains(r.output(), "aws_db_instance") {
			t.Errorf("an untouched object is reported by %s", r)
		}
	})
	m.checkout.deliver(t, change{
		stacks: []string{network, data},
		effects: []effect{
			{stack: network, shown: []string{"OPS-7"}, removed: "OPS-7"},
			{stack: data, shown: []string{"900"}, removed: `"visibility_timeout_seconds":900`},
		},
	})
}

// showOutputs prints outputs that contain members of the database's secret.
func showOutputs(t *testing.T, m *month) {
	r := m.checkout.assize(t, 0, "output", data)
	expectShown(t, r.command, r.stdout, `"shop"`, "rds.amazonaws.com", "secret:shop-dev-database", "shop-dev-uploads", "shop-dev-carts", "shop-dev-events", "shop-dev-orders")
}

func bumpImage() change {
	return change{
		edits:    []estatetest.Edit{estatetest.Replace(app+"/main.tf", ":1.4.0", ":1.5.0")},
		destroys: 1,
		effects:  []effect{{stack: app, shown: []string{"shop-dev-api:1.4.0", "shop-dev-api:1.5.0"}, stored: "shop-dev-api:1.5.0"}},
	}
}

// editAppSettings adds a permission, raises a function's memory, edits a JSON document and reorders the firewall's rules.
func editAppSettings() change {
	return change{
		edits: []estatetest.Edit{
			estatetest.Replace(app+"/main.tf", `"dynamodb:PutItem"`, `"dynamodb:PutItem", "dynamodb:Query"`),
			estatetest.Replace(app+"/main.tf", "= 128", "= 1536"),
			estatetest.Replace(app+"/image-retention.json", `"countNumber": 30`, `"countNumber": 75`),
			estatetest.Replace(app+"/main.tf", `"AQ", "BV"`, `"BV", "AQ"`),
		},
		destroys: 1, // the registry's lifecycle policy is replaced
		effects:  []effect{{stack: app, shown: []string{"dynamodb:Query", "1536", "75", "block-BV"}, stored: "dynamodb:Query"}},
	}
}

func releaseFunction() change {
	return change{
		edits:    []estatetest.Edit{estatetest.Replace("functions/thumbnails/main.py", "200", "320")},
		destroys: 2, // the packaging helpers
		effects:  []effect{{stack: app, shown: []string{"module.thumbnails.aws_lambda_function.this[0]", "builds/"}}},
	}
}

// addResources adds a security group rule, a key, a bucket, a role and a DNS record.
func addResources() change {
	return change{
		edits: []estatetest.Edit{
			estatetest.InsertAfter(network+"/main.tf", `http = { port = 8080, cidr = "10.10.0.0/16" }`, `    metrics = { port = 9100, cidr = "10.10.0.0/16" }`),
			estatetest.CallModule(data, "key", "archive"),
			estatetest.CallModule(data, "bucket", "reports", "key_arn = module.archive.arn"),
			estatetest.CallModule(app, "role", "scheduler", `service = "scheduler.amazonaws.com"`),
			estatetest.InsertAfter(app+"/main.tf", "www = module.load_balancer.dns_name", "    status = module.load_balancer.dns_name"),
		},
		effects: []effect{
			{stack: network, shown: []string{"9100"}, stored: `"metrics"`},
			{stack: data, shown: []string{"alias/shop-dev-archive", "shop-dev-reports"}, stored: "shop-dev-reports"},
			{stack: app, shown: []string{"shop-dev-scheduler", `"status"`}, stored: "status.dev.shop.test"},
		},
	}
}

// editSharedModule changes a module that the stacks call through other modules.
func editSharedModule() change {
	const stored = `"max_session_duration":7200`
	return change{
		edits: []estatetest.Edit{estatetest.InsertAfter("modules/role/main.tf", "data.aws_iam_policy_document.trust[0].json", "  max_session_duration = 7200")},
		effects: []effect{
			{stack: network, shown: []string{"7200"}, stored: stored},
			{stack: app, shown: []string{"7200"}, stored: stored},
		},
	}
}

// resizeDatabase also edits a parameter, whose plain value the provider copies into a sensitive attribute.
func resizeDatabase() change {
	return change{
		edits: []estatetest.Edit{
			estatetest.Replace(data+"/database.tf", "db.t4g.small", "db.t4g.medium"),
			estatetest.Replace(data+"/main.tf", "help@shop.test", "care@shop.test"),
		},
		effects: []effect{{stack: data, shown: []string{"db.t4g.small", "db.t4g.medium", "help@shop.test", "care@shop.test"}, stored: "db.t4g.medium"}},
	}
}

const (
	refundsVariable  = "    REFUNDS_QUEUE = local.data.refunds_queue.url\n"
	refundsStatement = `    { actions = ["sqs:ReceiveMessage"], resources = [local.data.refunds_queue.arn] },` + "\n"
)

// addQueueForApp makes the app's documents unknown. The review must still show the other edit inside one.
func addQueueForApp() change {
	return change{
		edits: []estatetest.Edit{
			estatetest.CallModule(data, "queue", "refunds"),
			estatetest.Append(data+"/refunds.tf", `output "refunds_queue" { value = { url = module.refunds.url, arn = module.refunds.arn } }`),
			estatetest.Replace(app+"/main.tf", "  environment = {\n", "  environment = {\n"+refundsVariable),
			estatetest.Replace(app+"/main.tf", "  statements = [\n", "  statements = [\n"+refundsStatement),
			estatetest.Replace(app+"/main.tf", `"info"`, `"verbose"`),
		},
		destroys: 1,
		effects: []effect{
			{stack: data, shown: []string{"shop-dev-refunds"}, stored: "shop-dev-refunds"},
			{stack: app, shown: []string{"REFUNDS_QUEUE", "sqs:ReceiveMessage", "verbose"}, stored: "shop-dev-refunds"},
		},
	}
}

func removeQueueForApp() change {
	return change{
		edits:    []estatetest.Edit{estatetest.Remove(data + "/refunds.tf"), estatetest.Replace(app+"/main.tf", refundsVariable, ""), estatetest.Replace(app+"/main.tf", refundsStatement, "")},
		destroys: 2,
		effects: []effect{
			{stack: data, shown: []string{"shop-dev-refunds"}, removed: "shop-dev-refunds"},
			{stack: app, shown: []string{"REFUNDS_QUEUE"}, removed: "shop-dev-refunds"},
		},
	}
}

// addDefaultTag starts without the function's zip. Between the review and the plans that follow the
// network's apply, the database's restorable time and the packaging helper's trigger both change.
func addDefaultTag() change {
	c := tagStacks(devStacks())
	c.edits = append(c.edits, estatetest.Remove(app+"/builds"))
	c.destroys = 1
	return c
}

func tagStacks(stacks []string) (c change) {
	for _, stack := range stacks {
		c.edits = append(c.edits, estatetest.AddDefaultTag(stack, "CostCenter", "retail"))
		c.effects = append(c.effects, effect{stack: stack, shown: []string{"CostCenter", "retail"}, stored: `"CostCenter":"retail"`})
	}
	return c
}

// upgradeModules makes the breaking changes of two major versions: renamed resources, a new resource and a new default.
func upgradeModules() change {
	const groups, buckets = "modules/security-group/main.tf", "modules/bucket/main.tf"
	return change{
		edits: []estatetest.Edit{
			estatetest.Replace(groups, `"aws_vpc_security_group_ingress_rule" "this"`, `"aws_vpc_security_group_ingress_rule" "ingress"`),
			estatetest.Append(groups, movedBlock("aws_vpc_security_group_ingress_rule.this", "aws_vpc_security_group_ingress_rule.ingress")),
			estatetest.Replace(groups, "{ Name = var.name }", `{ Name = var.name, Module = "security-group-2" }`),
			estatetest.Replace(buckets, `"aws_s3_bucket_versioning" "this"`, `"aws_s3_bucket_versioning" "versions"`),
			estatetest.Append(buckets, movedBlock("aws_s3_bucket_versioning.this", "aws_s3_bucket_versioning.versions")),
			estatetest.Append(buckets, `resource "aws_s3_bucket_ownership_controls" "this" {
  count  = var.create ? 1 : 0
  bucket = aws_s3_bucket.this[0].id

  rule {
    object_ownership = "BucketOwnerEnforced"
  }
}`),
		},
		effects: []effect{
			{stack: network, shown: []string{`aws_vpc_security_group_ingress_rule.ingress["https"]`, "security-group-2"}, stored: "security-group-2"},
			{stack: data, shown: []string{"aws_s3_bucket_versioning.versions[0]", "BucketOwnerEnforced"}, stored: "BucketOwnerEnforced"},
		},
	}
}

func movedBlock(from, to string) string {
	return "moved {\n  from = " + from + "\n  to   = " + to + "\n}"
}

func rotatePassword(t *testing.T, m *month) {
	m.checkout.setPassword(estatetest.RotatedPassword)
	m.checkout.deliver(t, change{
		stacks:   []string{"live/dev/dat*"},
		destroys: 1,
		effects:  []effect{{stack: data, shown: []string{"module.database_secret.aws_secretsmanager_secret_version.this[0]"}, stored: estatetest.RotatedPassword}},
	})
}

func renameModule() change {
	return change{
		edits: []estatetest.Edit{
			estatetest.Replace(data+"/main.tf", `module "assets"`, `module "static"`),
			estatetest.Append(data+"/main.tf", movedBlock("module.assets", "module.static")),
		},
		stacks:  []string{"--base", "main", data},
		effects: []effect{{stack: data, shown: []string{"module.static.aws_s3_bucket.this[0]"}, stored: "module.static", removed: "module.assets"}},
	}
}

// reformat changes a provider's constraint and the layout of the code, but no resource.
func reformat(t *testing.T, m *month) {
	m.checkout.startBranch(t,
		estatetest.Replace(network+"/base.tf", `"~> 6.0"`, `">= 6.40, < 7.0"`),
		estatetest.Replace(network+"/main.tf", `["us-east-1a", "us-east-1b"]`, "[\n    \"us-east-1a\", # has the NAT gateway\n    \"us-east-1b\",\n  ]"),
	)
	defer m.checkout.endBranch(t)
	m.checkout.expectUnchanged(t, "--base", "main", network)
}

func useNewOutput() change {
	return change{
		edits: []estatetest.Edit{
			estatetest.Append(network+"/outputs.tf", `output "nat_ip" { value = module.vpc.nat_ip }`),
			estatetest.Replace(app+"/main.tf", "{ BUCKET = ", "{ EGRESS_IP = local.network.nat_ip, BUCKET = "),
		},
		effects: []effect{
			{stack: network, shown: []string{"nat_ip"}, stored: "nat_ip"},
			{stack: app, shown: []string{"EGRESS_IP"}, stored: "EGRESS_IP"},
		},
	}
}
