#!/bin/sh
# Appends each apply to a log.
cd "$(dirname "$0")/../.." || exit
echo "$AWS_PROFILE applied $ASSIZE_STACK" >>.cloud/log
