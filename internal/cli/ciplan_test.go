package cli

import "testing"

func TestCIApplyCommandRepeatsTheSelection(t *testing.T) {
	cmd := newCIPlanCmd(&globals{Globals: &Globals{}})
	if err := cmd.ParseFlags([]string{"**:dev", "--all", "--skip=dns", "-C", "infra", "--branch=main", "--var=token=secret"}); err != nil {
		t.Fatal(err)
	}
	const want = "assize ci apply '**:dev' --skip dns -C infra --branch main, with the same --var"
	if got := ciApplyCommandLine(cmd, cmd.Flags().Args()); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
