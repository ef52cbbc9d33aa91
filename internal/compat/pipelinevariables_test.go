//go:build integration

package compat

import (
	"path/filepath"
	"testing"
)

// TestReviewedVariables covers the variables in the record of a pull request's job. They must still hold a stack whose
// merge is planned with other variables.
func TestReviewedVariables(t *testing.T) {
	eachRelease(t, recordVariables, verifyVariables, firstRelease, secondRelease, thirdRelease, fourthRelease, fifthRelease)
}

const stackWithVariables = `variable "size" { default = "default-size" }
variable "zone" { default = "default-zone" }
resource "terraform_data" "r" { input = [var.size, var.zone] }
`

// recordVariables leaves a merged pull request that was reviewed with size and without zone.
func recordVariables(t *testing.T, release string) {
	s := newReviewSession(t)
	s.createOrigin()
	s.commitInputs(map[string]string{"app": "one"})
	s.plan(0, "applied")
	s.apply("applied")

	s.setenv("TF_VAR_size=reviewed-size")
	s.open("app", stackWithVariables)
	s.merge(1)
	s.packWithForge(filepath.Join(release, "variables.zip"))
}

func verifyVariables(t *testing.T, release string) {
	s := loadReviewSession(t, filepath.Join(release, "variables.zip"))
	s.plan(3, "missing")
	s.setenv("TF_VAR_size=reviewed-size", "TF_VAR_zone=added-zone")
	s.plan(3, "added")

	s.setenv("TF_VAR_zone=")
	s.plan(0, "same")
	s.apply("same")
	s.expectFile("app.tfstate", `"reviewed-size"`)
}
