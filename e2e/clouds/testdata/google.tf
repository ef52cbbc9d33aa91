resource "google_pubsub_topic" "new" { name = "new" }

resource "google_storage_bucket_iam_member" "main" {
  for_each = { bad = "allUsers", group = "group:ops@example.test", unknown = "serviceAccount:${google_pubsub_topic.new.id}" }
  bucket   = "demo"
  role     = "roles/storage.objectViewer"
  member   = each.value
}

resource "google_storage_bucket_iam_binding" "bad" {
  bucket  = "demo"
  role    = "roles/storage.objectViewer"
  members = ["group:ops@example.test", "allAuthenticatedUsers"]
}

resource "google_cloud_run_v2_service_iam_member" "website" {
  name     = "website"
  location = "europe-west1"
  role     = "roles/run.invoker"
  member   = "allUsers"
}

resource "google_storage_bucket_iam_policy" "main" {
  for_each    = { bad = "allUsers", group = "group:ops@example.test" }
  bucket      = "demo"
  policy_data = jsonencode({ bindings = [{ role = "roles/storage.objectViewer", members = [each.value] }] })
}

resource "google_storage_bucket_access_control" "main" {
  for_each = { bad = "allUsers", group = "group-ops@example.test" }
  bucket   = "demo"
  role     = "READER"
  entity   = each.value
}

resource "google_sql_database_instance" "main" {
  for_each         = { bad = ["0.0.0.0/0"], office = ["198.51.100.0/24"], unset = [] }
  database_version = "POSTGRES_16"
  region           = "europe-west1"
  settings {
    tier = "db-f1-micro"
    dynamic "ip_configuration" {
      for_each = each.value
      content {
        authorized_networks { value = ip_configuration.value }
      }
    }
  }
}

resource "google_compute_firewall" "main" {
  for_each = {
    bad-ssh   = { ports = ["443", "22"] }
    bad-range = { ports = ["20-25"], source = "::/0", direction = "INGRESS" }
    bad-all   = { protocol = "all" }
    web       = { ports = ["80", "443"] }
    private   = { ports = ["22"], source = "10.0.0.0/8" }
    egress    = { direction = "EGRESS" }
  }
  name          = each.key
  network       = "default"
  direction     = try(each.value.direction, null)
  source_ranges = [try(each.value.source, "0.0.0.0/0")]
  allow { protocol = "icmp" }
  allow {
    protocol = try(each.value.protocol, "tcp")
    ports    = try(each.value.ports, null)
  }
}

resource "google_compute_firewall" "blocked" {
  name          = "blocked"
  network       = "default"
  source_ranges = ["0.0.0.0/0"]
  deny { protocol = "all" }
}

resource "google_compute_firewall" "tagged" {
  name        = "tagged"
  network     = "default"
  source_tags = ["bastion"]
  allow { protocol = "tcp" }
}

resource "google_project_iam_member" "main" {
  for_each = { bad = "roles/editor", viewer = "roles/viewer" }
  project  = "demo"
  role     = each.value
  member   = "group:ops@example.test"
}

resource "google_pubsub_topic_iam_member" "editor" {
  topic  = "new"
  role   = "roles/editor"
  member = "group:ops@example.test"
}

resource "google_project_iam_member_remove" "editor" {
  project = "demo"
  role    = "roles/editor"
  member  = "group:ops@example.test"
}

resource "google_storage_bucket_acl" "main" {
  for_each = {
    bad-predefined = { predefined = "publicRead" }
    bad-default    = { default = "authenticatedRead" }
    bad-entity     = { entities = ["OWNER:group-ops@example.test", "READER:allUsers"] }
    private        = { predefined = "private", default = "projectPrivate" }
    group          = { entities = ["OWNER:group-ops@example.test"] }
  }
  bucket         = "demo"
  predefined_acl = try(each.value.predefined, null)
  default_acl    = try(each.value.default, null)
  role_entity    = try(each.value.entities, null)
}

resource "google_storage_object_acl" "main" {
  for_each       = { bad = "publicRead", private = "private" }
  bucket         = "demo"
  object         = "report"
  predefined_acl = each.value
}

resource "google_storage_default_object_acl" "bad" {
  bucket      = "demo"
  role_entity = ["READER:allAuthenticatedUsers"]
}

locals {
  dataset_readers = {
    bad-group  = { group = "allAuthenticatedUsers" }
    bad-member = { member = "allUsers" }
    project    = { group = "projectReaders" }
    unknown    = { member = "serviceAccount:${google_pubsub_topic.new.id}" }
  }
}

resource "google_bigquery_dataset" "main" {
  for_each   = local.dataset_readers
  dataset_id = "orders"
  access {
    role          = "READER"
    special_group = try(each.value.group, null)
    iam_member    = try(each.value.member, null)
  }
}

resource "google_bigquery_dataset" "unset" { dataset_id = "unset" }

resource "google_bigquery_dataset_access" "main" {
  for_each      = local.dataset_readers
  dataset_id    = "orders"
  role          = "READER"
  special_group = try(each.value.group, null)
  iam_member    = try(each.value.member, null)
}
