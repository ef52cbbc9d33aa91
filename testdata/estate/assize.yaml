tool: tofu

environments:
  live/dev: dev
  live/prod: production
