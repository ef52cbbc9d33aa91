package unitrun

import "testing"

const typoInFull = "terragrunt: Error: Typo\nterragrunt: No such name."
const typoTwice = typoInFull + "\nterragrunt: error occurred:\n\n* a.hcl:6,1-2: Typo; No such name.\n"

func TestFindCause(t *testing.T) {
	for output, want := range map[string]string{
		"from run_cmd\nterragrunt: error occurred:\n\n* no such file\n": "no such file",
		"terragrunt: Error: Unknown variable\nterragrunt:   on a.hcl":   "Unknown variable",
		"from run_cmd": "",
		typoTwice:      "a.hcl:6,1-2: Typo",
	} {
		if got := FindCause(output); got != want {
			t.Errorf("FindCause(%q) = %q, want %q", output, got, want)
		}
	}
}

func TestTidyText(t *testing.T) {
	o := output{shim: "/tmp/shim/assize", echoes: lineSet("\x1b[31mError: boom\x1b[0m\n")}
	got := o.tidyText([]byte("terragrunt: Error: boom\nhook\n* Failed to execute \"/tmp/shim/assize apply\"\n  Error: boom\n"), "tofu")
	if want := "hook\n* Failed to execute \"tofu apply\"\n"; string(got) != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTrimCause(t *testing.T) {
	for output, want := range map[string]string{
		typoTwice:                       typoInFull,
		"terragrunt: Unit is protected": "",
		"terragrunt: on a.hcl\nterragrunt: error occurred:\n\n* typo\n": "terragrunt: on a.hcl",
		"terragrunt: 2 errors occurred:\n\n* a\n\n* b":                  "terragrunt: 2 errors occurred:\n\n* a\n\n* b",
	} {
		if got := TrimCause(output); got != want {
			t.Errorf("TrimCause(%q) = %q, want %q", output, got, want)
		}
	}
}

func TestDropConsequences(t *testing.T) {
	const (
		unknown = "terragrunt: Error: Unknown variable\nterragrunt:   on a.hcl line 8:\nterragrunt:    8: x = dependency.p\nterragrunt: There is no variable named \"dependency\".\n"
		cause   = "\n\n* resolving dependency \"p\" outputs: detected no outputs."
		listed  = "\n  \n\n* a.hcl:8,2-3: Unknown variable; There is no variable named \"dependency\"., and 1 other diagnostic(s)"
	)
	for output, want := range map[string]string{
		unknown + unknown + "terragrunt: 2 errors occurred:" + cause + listed: "terragrunt: error occurred:" + cause,
		unknown + "terragrunt: error occurred:" + listed:                      unknown + "terragrunt: error occurred:" + listed,
	} {
		if got := DropConsequences(output); got != want {
			t.Errorf("DropConsequences(%q) = %q, want %q", output, got, want)
		}
	}
}
