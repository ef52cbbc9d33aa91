package scan

import "testing"

func TestClassifyWords(t *testing.T) {
	for want, commands := range map[Use][]string{
		UseRead: {"kubectl apply -f f", "psql <f >out", "cat f; rm f", "echo >>f; cat f", "sed s/a/b/ f >tmp && mv tmp f", "cp f /etc", "cp -p f a",
			"docker run --rm f", "test -f f && sh f", "tee out <f", "rm -f a; cat f", "rm a\ncat f"},
		UseTouch:     {"echo >>f", `echo 2>> "f"`, "a | tee -a f", "rm -f a f", "touch f", "until [ -e f ]; do :; done"},
		UseOverwrite: {"render >f && cat f", "a | tee f", "curl -o f url", "a --log-file=f", "cp a f; cat f", "rm f; a > 'f'"},
	} {
		for _, command := range commands {
			if got := classifyWords(command, findWords(command, true)["f"]); got != want {
				t.Errorf("%q: use %d, want %d", command, got, want)
			}
		}
	}
}
