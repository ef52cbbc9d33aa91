package main

// A headline is one row of the summary that opens the page. It reads its figure from a table further down.
type headline struct {
	work, measure, baseline string
	target                  float64 // the largest acceptable ratio; 0 for none

	section     string // the heading
	table       string // a regular expression for the table's heading; the first match counts
	row, column string
	baseRow     string // if set, the figure is divided by the one in this row; otherwise it is a ratio already
}

// listHeadlines returns the rows of the summary. A loss belongs here as much as a win.
func listHeadlines() []headline {
	const (
		bare, plain, tofu = "bare script", "`plan` and `apply`", ", OpenTofu$"
		cpu, wall, peak   = "CPU / bare script", "wall / bare script", "peak / bare script"
		ofPlain           = "CPU / plan and apply"
		clouds            = "Azure and Google Cloud"
	)
	return append([]headline{
		{"One edit with four small providers", "CPU", plain, 1.1, "Small providers", tofu, "assize", ofPlain, ""},
		{"The same with Terraform", "CPU", plain, 1.1, "Small providers", ", Terraform$", "assize", ofPlain, ""},
		{"Image tag in the estate's Helm releases", "CPU", plain, 0.9, "Helm releases", tofu, "assize", ofPlain, ""},
		{"Image bump in the estate", "CPU", plain, 0.3, "The estate", "^Image bump.*" + tofu, "assize", ofPlain, ""},
		{"Image bump in the estate", "CPU", bare, 0.25, "The estate", "^Image bump.*" + tofu, "assize", cpu, ""},
		{"Default tag in the estate", "CPU", plain, 0.5, "The estate", "^Default tag.*" + tofu, "assize", ofPlain, ""},
		{"Default tag in the estate", "CPU", bare, 0.3, "The estate", "^Default tag.*" + tofu, "assize", cpu, ""},
		{"Default tag in the estate", "memory", bare, 1, "The estate", "^Default tag.*" + tofu, "assize", "peak MB", bare},
		{"One VPC, the best case", "CPU", bare, 0.2, "Plan and apply", tofu, "assize", cpu, ""},
		{"One VPC, first use", "CPU", bare, 1, "Plan and apply", tofu, "assize, first use", cpu, ""},
		{"One VPC on a warm server", "CPU", bare, 0.35, "Remote AWS runs", tofu, "remote run", cpu, ""},
		{"VPCs in CI jobs", "CPU", bare, 0.15, "CI jobs", tofu, "assize ci plan and apply", cpu, ""},
		{"VPCs in CI jobs", "memory", bare, 0, "CI jobs", tofu, "assize ci plan and apply", peak, ""},
		{"VPCs as Terragrunt units", "CPU", "terragrunt", 0.4, "Plan and apply Terragrunt units", tofu, "assize", "CPU / terragrunt run --all", ""},
		{"One Azure resource", "CPU", bare, 0.3, clouds, "azurerm.*" + tofu, "assize", cpu, ""},
		{"One Azure resource", "memory", bare, 1, clouds, "azurerm.*" + tofu, "assize", peak, ""},
		{"One Google Cloud resource", "CPU", bare, 0.3, clouds, "google.*" + tofu, "assize", cpu, ""},
		{"One Google Cloud resource", "memory", bare, 1, clouds, "google.*" + tofu, "assize", peak, ""},
		{"Plan of 500 resources", "CPU", bare, 0.65, "Plan of existing resources", "^500 .*" + tofu, "assize", cpu, ""},
		{"Minimal refresh of 5,000 resources", "time", bare, 0.35, "Minimal refresh", " 5000 .*" + tofu, "assize, minimal refresh", wall, ""},
		{"Minimal refresh of 5,000 resources", "memory", bare, 1, "Minimal refresh", " 5000 .*" + tofu, "assize, minimal refresh", peak, ""},
		{"Rego on 100,000 changes", "CPU", "conftest", 0, "Plans", "^100000 ", "assize, Rego", "CPU s", "conftest"},
		{"CUE on 100,000 changes", "CPU", "conftest", 0, "Plans", "^100000 ", "assize, CUE", "CPU s", "conftest"},
		{"Rego on 100 changes", "memory", "conftest", 0, "Plans", "^100 ", "assize, Rego", "peak MB", "conftest"},
		{"Affected among 1,500 units", "time", "terragrunt", 0.33, "Terragrunt units", "^1500 ", "assize affected, cold", "wall s", "terragrunt find --dag"},
		{"Write of a 10 KB state", "time", "`pg` backend", 0, "States on the server", " 10 KB$", "assize, 1 client", "p50 ms", "pg, 1 client"},
	}, listAtlantisHeadlines()...)
}
