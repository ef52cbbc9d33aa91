package tfc

import "github.com/assize-iac/assize/internal/server/postgres"

// unsupportedCommands handles the first request of each client command that the server lacks. A 404 would not do:
// clients replace its text with "resource not found".
func unsupportedCommands() []route {
	const testRuns = "POST /api/v2/organizations/{organisation}/tests/registry-modules/{registry}/{namespace}/{name}/{provider}/test-runs"
	return []route{
		{pattern: "POST /api/v2/queries", do: refuseQuery},
		{pattern: testRuns, do: refuseTestRun},
		{pattern: testRuns + "/configuration-versions", do: refuseTestRun},
	}
}

func refuseQuery(*request) (apiResponse, error) {
	return apiResponse{}, invalidError("Assize does not run terraform query on the server").
		WithHint("run it on your machine, with your own credentials: TF_FORCE_LOCAL_BACKEND=1 terraform query")
}

func refuseTestRun(r *request) (apiResponse, error) {
	return apiResponse{}, r.view(func(v *postgres.View) error {
		if _, err := r.memberOrganisation(v); err != nil {
			return err
		}
		return invalidError("Assize does not run terraform test on the server").WithHint("omit -cloud-run to run the tests on your machine")
	})
}
