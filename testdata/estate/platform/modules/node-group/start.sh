#!/bin/bash
sysctl -w vm.max_map_count=262144
/opt/agent/join --group ${name} --token ${token}
