package setup

// keepRequirements replaces the projects of a file that cannot be converted with one rule for
// every stack. It combines the server's requirements, the tool's defaults and the file's readable ones.
func (d *draft) keepRequirements(s *source, cause error) {
	d.unconverted.add(errorReason(cause)+"; every stack gets the strictest requirements that can be read, and at least one approval; "+
		"correct the file, and run `assize init --diff`", s.file)
	s.unread = true
	s.projects = nil

	all := &project{rule: rule{unknown: true, unknownPlan: true}}
	switch s.product {
	case atlantis:
		d.keepAtlantisRequirements(s, all)
	case digger:
		d.keepDiggerRequirements(s, all)
	case terrateam:
		d.keepTerrateamRequirements(s, all)
	}
	s.defaults = s.defaults.combine(all.rule)
	d.addProjectNotes(all, s.file)
}

// decodeReadable fills the fields of config whose values are valid.
func (d *draft) decodeReadable(s *source, config any) {
	if node, err := d.readYAML(s.file); err == nil {
		// Decode continues after a value of the wrong type. The user already gets a note that the file could not be
		// converted.
		_ = node.Decode(config)
	}
}

func (d *draft) keepAtlantisRequirements(s *source, all *project) {
	s.branch = d.readServerBranch()
	d.inheritServerDefaults(s)
	d.noteMissingServer(s)

	var c struct{ Projects []commandRequirements }
	d.decodeReadable(s, &c)
	for _, requirements := range c.Projects {
		all.requireCommands(requirements)
	}
}

func (d *draft) keepDiggerRequirements(s *source, all *project) {
	var c diggerConfig
	d.decodeReadable(s, &c)

	for _, entry := range c.Projects {
		all.requireNamed(entry.Requirements)
	}
	for _, block := range c.listBlocks() {
		if block.Parsing != nil {
			all.requireNamed(block.Parsing.Requirements)
		}
	}
}

func (d *draft) keepTerrateamRequirements(s *source, all *project) {
	var c terrateamConfig
	d.decodeReadable(s, &c)

	checks := c.Requirements.Checks
	if len(checks) == 0 {
		checks = terrateamChecks{{}} // Terrateam's defaults
	}
	for _, check := range checks {
		check.restrictProject(all)
	}

	if isOn(c.Access.Enabled) {
		ds := &dirspace{project: all}
		for _, policy := range c.Access.Policies {
			ds.restrictPeople(policy.Plan, policy.Apply)
		}
	}
}

// combineUnreadRules combines the pull request requirements of the configuration files that could not be converted.
// Their projects are unknown, so the requirements may apply to any stack.
func (d *draft) combineUnreadRules() (combined rule) {
	for _, s := range d.projectFiles {
		if s.unread {
			combined = combined.combine(s.defaults)
		}
	}
	return combined
}
