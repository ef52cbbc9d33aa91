include:
  - remote: https://raw.githubusercontent.com/assize-iac/assize/main/actions/gitlab/assize.yml
variables:
  RELEASE_OF_ASSIZE: https://github.com/assize-iac/assize/releases/latest/download
assize-apply:
  when: manual # on_success applies each merge unattended
