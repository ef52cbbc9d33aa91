package rootmodule

// MayHaveEphemeralResources reports whether the initialised root module in dir, or a module that it calls, has an ephemeral
// resource. It also returns true if it cannot read every module. Terraform's plans do not list these resources.
func MayHaveEphemeralResources(dir, dataDir, tool string) bool {
	modules := readTree(dir, dataDir, tool)
	count := 1
	for m, block := range modules.allBlocks() {
		switch block.Type {
		case "ephemeral":
			return true
		case "module":
			count++
			if child := modules.childModule(m, block.Labels[0]); child == nil || child.dir == "" {
				return true
			}
		}
	}
	return count > clearModulesMax
}
