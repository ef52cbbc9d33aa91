# Kubernetes: public access, open ports, broad roles and the deletion of data.
# A plan does not show the objects in a Helm chart, so these rules cannot check them.

- id: kubernetes-no-anonymous-binding
  level: deny
  type: kubernetes_*role_binding*
  path: subject[*].name
  op: not_in
  value: &everyone ["system:anonymous", "system:unauthenticated", "system:authenticated"] # on GKE, the last is any Google account
  unknown: allow # as with the ID of a new group
  message: this grants a role to everyone; name the users, groups or service accounts

- id: kubernetes-no-anonymous-manifest
  level: deny
  type: kubernetes_manifest
  path: manifest.subjects[*].name
  op: not_in
  value: *everyone
  unknown: allow # as with the ID of a new group
  message: this grants a role to everyone; name the users, groups or service accounts

- id: kubernetes-open-load-balancer
  level: deny
  type: [kubernetes_service, kubernetes_service_v1]
  when:
    - {path: "spec[0].type", op: eq, value: LoadBalancer}
    - {path: "spec[0].port[*].port", op: in, value: [22, 1433, 2379, 3306, 3389, 5432, 6379, 6443, 9200, 10250, 27017]}
    - any: # not internal on AKS
        - {path: &aks 'metadata[0].annotations["service.beta.kubernetes.io/azure-load-balancer-internal"]', op: absent}
        - {path: *aks, op: ne, value: "true"}
    - any: # nor on GKE
        - {path: &gke 'metadata[0].annotations["networking.gke.io/load-balancer-type"]', op: absent}
        - {path: *gke, op: ne, value: Internal}
    - any: # nor by GKE's earlier annotation
        - {path: &earlier-gke 'metadata[0].annotations["cloud.google.com/load-balancer-type"]', op: absent}
        - {path: *earlier-gke, op: ne, value: Internal}
    - any: # nor on EKS
        - {path: &eks 'metadata[0].annotations["service.beta.kubernetes.io/aws-load-balancer-scheme"]', op: absent}
        - {path: *eks, op: ne, value: internal}
    - any: # nor by EKS's earlier annotation, which a scheme overrides
        - {path: &earlier-eks 'metadata[0].annotations["service.beta.kubernetes.io/aws-load-balancer-internal"]', op: absent}
        - {path: *earlier-eks, op: not_in, value: ["true", 0.0.0.0/0]}
        - {path: *eks, op: exists}
  path: spec[0].load_balancer_source_ranges[*]
  op: not_matches
  value: /0$
  required: true
  message: the load balancer opens an administrative or database port to any address; set load_balancer_source_ranges

- id: kubernetes-no-cluster-admin
  level: deny
  type: kubernetes_cluster_role_binding*
  path: role_ref[*].name
  op: ne
  value: cluster-admin
  unknown: allow # as with the generated name of a new role
  message: cluster-admin controls the whole cluster; bind a narrower role, or bind it in one namespace

- id: kubernetes-no-cluster-admin-manifest
  level: deny
  type: kubernetes_manifest
  when:
    - {path: manifest.kind, op: eq, value: ClusterRoleBinding}
  path: manifest.roleRef.name
  op: ne
  value: cluster-admin
  message: cluster-admin controls the whole cluster; bind a narrower role, or bind it in one namespace

- id: kubernetes-no-wildcard-role
  level: deny
  type: [kubernetes_cluster_role, kubernetes_cluster_role_v1]
  when:
    - {path: "rule[*].api_groups[*]", op: in, value: ["*", ""]}
    - {path: "rule[*].resources[*]", op: eq, value: "*"}
  path: rule[*].verbs[*]
  op: ne
  value: "*"
  unknown: allow # the provider computes the rules of an aggregated role
  message: list the resources or the verbs that the role needs

- id: kubernetes-keep-data
  level: deny
  type:
    - kubernetes_namespace
    - kubernetes_namespace_v1
    - kubernetes_persistent_volume
    - kubernetes_persistent_volume_v1
    - kubernetes_persistent_volume_claim
    - kubernetes_persistent_volume_claim_v1
  check: no_delete
  message: deleting or replacing this resource loses its data; use a moved block for a rename, or add an exception

- id: kubernetes-keep-data-manifest
  level: deny
  type: kubernetes_manifest
  actions: [delete, replace]
  path: manifest.kind
  op: not_in
  value: [CustomResourceDefinition, Namespace, PersistentVolume, PersistentVolumeClaim]
  message: deleting or replacing this object loses its data; use a moved block for a rename, or add an exception
