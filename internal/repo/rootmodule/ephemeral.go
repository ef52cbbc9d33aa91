package rootmodule

// MayHaveEphemeralResources reports whether the initialised root module in dir, or a module that it calls, has an ephemeral
// resource. Terraform's plans do not list these resources. It also returns true if a module is not installed, or if
// there are too many modules to read.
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
