package review

// Reason describes a tool's action reason in plain words. The tools may add reasons at any time, so
// the caller should show an unknown one verbatim.
func Reason(word string) (words string, known bool) {
	switch word {
	// Reasons for replacement. The provider's schema, not the configuration, decides which updates
	// are impossible.
	case "replace_because_cannot_update":
		return "the provider cannot change it in place", true
	case "replace_because_tainted":
		return "it is tainted: its creation failed, or it was tainted manually", true
	case "replace_by_request":
		return "requested with -replace", true
	case "replace_by_triggers":
		return "something in its replace_triggered_by changes", true

	// The reasons why a plan destroys a resource although the user did not ask for a destroy.
	case "delete_because_no_resource_config":
		return "its block is gone from the configuration", true
	case "delete_because_no_module":
		return "the module that it is in is gone from the configuration", true
	case "delete_because_wrong_repetition":
		return "its block now has count or for_each, or no longer has it", true
	case "delete_because_count_index":
		return "count is now lower than its index", true
	case "delete_because_each_key":
		return "its key is no longer in for_each", true
	case "delete_because_enabled_false":
		return "its block is not enabled", true
	case "delete_because_no_move_target":
		return "a moved block takes it to an address that is not in the configuration", true

	// Why OpenTofu 1.12 forgets an object instead of destroying it.
	case "forgot_because_lifecycle_destroy_in_state":
		return "lifecycle.destroy was false when it was last applied", true
	case "forgot_because_lifecycle_destroy_in_config":
		return "lifecycle.destroy is false in its block", true

	// Why a data source is read during apply and not before.
	case "read_because_config_unknown":
		return "its arguments are known after apply", true
	case "read_because_dependency_pending":
		return "a dependency has pending changes", true
	case "read_because_check_nested":
		return "it belongs to a check block", true

	// Reasons for deferring a change.
	case "instance_count_unknown":
		return "its count or for_each is known after apply", true
	case "resource_config_unknown":
		return "its arguments are known after apply", true
	case "provider_config_unknown":
		return "the arguments of its provider are known after apply", true
	case "absent_prereq":
		return "a prerequisite does not exist yet", true
	case "deferred_prereq":
		return "a dependency is deferred", true
	}
	return "", false
}
