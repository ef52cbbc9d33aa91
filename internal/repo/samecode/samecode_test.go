package samecode

import (
	"strings"
	"testing"
)

const (
	queue  = "resource \"aws_sqs_queue\" \"jobs\" {\n  name = \"jobs\"\n}\n"
	topic  = "resource \"aws_sns_topic\" \"events\" {\n  name = \"events\"\n}\n"
	bucket = "resource \"aws_s3_bucket\" \"logs\" {\n  tags = {\n    team = \"shop\"\n  }\n}\n"
)

func TestEqual(t *testing.T) {
	for _, c := range []struct {
		name, file, a, b string
		want             bool
	}{
		{"comments", "main.tf", queue, "# Jobs.\n" + strings.Replace(queue, "\"jobs\"\n", "/* a */ \"jobs\" // b\n", 1) + "# End.", true},
		{"formatting", "main.tofu", "a = [1, 2]\n", "\r\na   = [\r\n  1,\r\n  2,\r\n]", true},
		{"order of blocks", "main.tf", queue + topic, topic + "\n" + queue, true},
		{"order of variables", "prod.tfvars", "a = 1\nb = <<END\n2\nEND\n", "b = <<END\n2\nEND\na = 1\n", true},
		{"a comment of a unit", "app/terragrunt.hcl", "inputs = {}\n", "# App.\ninputs = {}\n", true},
		{"a value", "main.tf", queue, strings.Replace(queue, "= \"jobs\"", "= \"jobs \"", 1), false},
		{"a comma", "main.tf", "a = [1, -2]\n", "a = [1 -2]\n", false},
		{"a block that is commented out", "main.tf", queue + topic, queue + "/*\n" + topic + "*/\n", false},
		{"a block twice", "main.tf", queue, queue + queue, false},
		{"a comment in a script", "main.tf", "a = <<END\nls\nEND\n", "a = <<END\n# ls\nls\nEND\n", false},
		{"order of provisioners", "main.tf", "r {\np \"a\" {}\np \"b\" {}\n}\n", "r {\np \"b\" {}\np \"a\" {}\n}\n", false},
		{"order of overrides", "a_override.tf", queue + topic, topic + queue, false},
		{"order of includes", "terragrunt.hcl", "include \"a\" {}\ninclude \"b\" {}\n", "include \"b\" {}\ninclude \"a\" {}\n", false},
		{"a scanner's comment", "main.tf", queue, "#trivy:ignore:AVD-AWS-0096\n" + queue, false},
		{"a scanner's comment that moves", "main.tf", "#trivy:ignore:A\n" + queue + topic, queue + "#trivy:ignore:A\n" + topic, false},
		{"another language", "policy.hcl", "a = 1\n", "# A.\na = 1\n", false},
		{"invalid syntax", "main.tf", "a = \n", "a =  \n", false},
		{"deep nesting", "main.tf", "a = 1\n", "a = " + strings.Repeat("(", 1<<19), false},
	} {
		if got := Equal(c.file, []byte(c.a), []byte(c.b)); got != c.want {
			t.Errorf("%s: got %v", c.name, got)
		}
	}
}

func TestKeepsBoth(t *testing.T) {
	const list = "names = [\n  \"a\",\n%]\n"
	add := func(lines string) string { return strings.Replace(list, "%", lines, 1) }
	for _, c := range []struct {
		name, file, ancestor, ours, theirs, resolved string
		want                                         bool
	}{
		{"appended blocks", "main.tf", bucket, bucket + queue, bucket + topic, bucket + topic + "\n" + queue, true},
		{"blocks after a blank line", "main.tf", bucket, bucket + "\n" + queue, bucket + "\n" + topic, bucket + "\n" + queue + "\n" + topic, true},
		{"inserted blocks", "main.tf", queue, bucket + queue, topic + queue, topic + bucket + queue, true},
		{"a new file on both sides", "main.tf", "", queue, topic, topic + queue, true},
		{"elements, ours first", "a.tfvars", add(""), add("\"b\",\n"), add("\"c\",\n"), add("\"b\",\n\"c\",\n"), true},
		{"elements, theirs first", "a.tfvars", add(""), add("\"b\",\n"), add("\"c\",\n"), add("\"c\",\n\"b\",\n"), true},
		{"adjacent lines", "images.yaml", "a: 1\nb: 1\n", "a: 2\nb: 1\n", "a: 1\nb: 2\n", "a: 2\nb: 2\n", true},
		{"only ours", "main.tf", bucket, bucket + queue, bucket + topic, bucket + queue, false},
		{"only theirs", "main.tf", bucket, bucket + queue, bucket + topic, bucket + topic, false},
		{"something more", "main.tf", bucket, bucket + queue, bucket + topic, bucket + queue + topic + "provider \"aws\" {}\n", false},
		{"the same line", "images.yaml", "a: 1\n", "a: 2\n", "a: 3\n", "a: 2\n", false},
		{"the same line, kept twice", "images.yaml", "a: 1\n", "a: 2\n", "a: 3\n", "a: 3\na: 2\n", false},
	} {
		conflict := Conflict{Ancestor: []byte(c.ancestor), Ours: []byte(c.ours), Theirs: []byte(c.theirs)}
		if got := conflict.KeepsBoth(c.file, []byte(c.resolved)); got != c.want {
			t.Errorf("%s: got %v", c.name, got)
		}
	}
}
