package scan

import (
	"maps"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// mergeFile adds a file's content; an override file replaces earlier content. selectRelevant must keep
// everything that it reads.
func (d *directory) mergeFile(body hcl.Body, override bool) {
	d.resources = d.resources || hasResources(body)
	for _, block := range workspaceResources(body) {
		d.mergeWorkspace("", readAttributes(block, workspaceSchema))
	}
	content, _, diags := body.PartialContent(rootSchema)
	d.recordDiagnostics(diags)
	for _, block := range content.Blocks {
		switch block.Type {
		case "terraform":
			d.mergeTerraform(block.Body)
		case "locals":
			attrs, _ := block.Body.JustAttributes()
			for name, attr := range attrs {
				d.locals[name] = attr.Expr
			}
		case "variable":
			v := d.variables[block.Labels[0]]
			v.blocks = append(v.blocks, block.Body)
			d.variables[block.Labels[0]] = v
		case "output":
			if attrs := readAttributes(block.Body, outputSchema); isSensitiveVariable(attrs) {
				delete(d.outputs, block.Labels[0])
			} else if attrs["value"] != nil {
				d.outputs[block.Labels[0]] = attrs["value"]
			}
		case "module":
			d.mergeCall(block, override)
			d.mergeWorkspace(block.Labels[0], readAttributes(block.Body, workspaceSchema))
		case "provider":
			if block.Labels[0] == "tfe" {
				attrs := readAttributes(block.Body, cloudSchema)
				if attrs["alias"] == nil {
					d.cloud = attrs
				}
			}
		case "data", "ephemeral":
			d.mergeRead(block, override)
		case "check": // a check block may contain a data source of its own
			inside, _, _ := block.Body.PartialContent(checkSchema)
			for _, data := range inside.Blocks {
				d.mergeRead(data, override)
			}
		}
	}
}

// hasResources reports whether a file declares a resource, even an invalid one.
func hasResources(body hcl.Body) bool {
	if native, ok := body.(*hclsyntax.Body); ok {
		return slices.ContainsFunc(native.Blocks, func(b *hclsyntax.Block) bool { return b.Type == "resource" })
	}
	content, _, _ := body.PartialContent(&hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "resource"}}})
	return content != nil && len(content.Blocks) > 0
}

func (d *directory) mergeTerraform(body hcl.Body) {
	content, _, diags := body.PartialContent(terraformSchema)
	d.recordDiagnostics(diags)
	for _, block := range content.Blocks {
		kind := "cloud"
		if block.Type == "backend" {
			kind = block.Labels[0]
		}
		d.backend = &backend{kind: kind, fields: identifyingFields(block.Body), at: block.DefRange}
	}
}

func (d *directory) mergeCall(block *hcl.Block, override bool) {
	attrs := allAttributes(block.Body)
	call := &moduleCall{name: block.Labels[0], source: attrs["source"], version: attrs["version"], at: block.DefRange, args: attrs}
	call.repeated = attrs["count"] != nil || attrs["for_each"] != nil
	i := slices.IndexFunc(d.calls, func(c *moduleCall) bool { return c.name == call.name })
	if !override || i < 0 {
		d.calls = append(d.calls, call)
		return
	}
	old := d.calls[i]
	maps.Copy(old.args, attrs)
	old.repeated = old.repeated || call.repeated
	if call.source != nil {
		old.source, old.version = call.source, nil
	}
	if call.version != nil {
		old.version = call.version
	}
}

func readsState(kind string) bool { return kind == "terraform_remote_state" || kind == "tfe_outputs" }

func (d *directory) mergeRead(block *hcl.Block, override bool) {
	if !readsState(block.Labels[0]) {
		return
	}
	attrs := readAttributes(block.Body, readSchema)
	if attrs["config"] == nil {
		attrs["config"] = configBlock(block.Body)
	}
	r := &read{block: block.Type, kind: block.Labels[0], name: block.Labels[1], at: block.DefRange}
	i := slices.IndexFunc(d.reads, func(o *read) bool { return o.kind == r.kind && o.name == r.name })
	if override && i >= 0 {
		r = d.reads[i]
	} else {
		d.reads = append(d.reads, r)
	}
	for name, field := range map[string]*hcl.Expression{
		"backend": &r.backend, "config": &r.config, "workspace": &r.workspace,
		"organization": &r.organization, "count": &r.count, "for_each": &r.forEach, "defaults": &r.defaults,
	} {
		if attrs[name] != nil {
			*field = attrs[name]
		}
	}
}

// configBlock returns the config block of Terraform 0.11 as an object, or nil.
func configBlock(body hcl.Body) hcl.Expression {
	native, ok := body.(*hclsyntax.Body)
	if !ok {
		return nil
	}
	for _, block := range native.Blocks {
		if block.Type == "config" {
			object := &hclsyntax.ObjectConsExpr{}
			for _, name := range slices.Sorted(maps.Keys(block.Body.Attributes)) {
				object.Items = append(object.Items, hclsyntax.ObjectConsItem{KeyExpr: constantExpression(name), ValueExpr: block.Body.Attributes[name].Expr})
			}
			return object
		}
	}
	return nil
}

func readAttributes(body hcl.Body, schema *hcl.BodySchema) map[string]hcl.Expression {
	all := map[string]hcl.Expression{}
	if native, ok := body.(*hclsyntax.Body); ok { // read native syntax directly, because PartialContent would copy the body
		for _, wanted := range schema.Attributes {
			if attr := native.Attributes[wanted.Name]; attr != nil {
				all[attr.Name] = attr.Expr
			}
		}
	} else if content, _, _ := body.PartialContent(schema); content != nil {
		for name, attr := range content.Attributes {
			all[name] = attr.Expr
		}
	}
	return all
}
