# Lets the server create sandboxes for remote runs. Docker's default profiles forbid user namespaces.
# On Ubuntu 24.04 and later, load ../apparmor/assize on the host and set APPARMOR_PROFILE=assize.
services:
  assize:
    security_opt:
      - seccomp=unconfined
      - apparmor=${APPARMOR_PROFILE:-unconfined}
      - systempaths=unconfined
