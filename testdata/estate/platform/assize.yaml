tool: tofu
