# Lifecycle protection. These files are yours to edit; `assize policy schema rules` lists the fields.
# To allow one intended change, add an exception instead of weakening the rule.

- id: keep-stateful-resources
  level: deny
  type:
    - aws_db_instance
    - aws_docdb_cluster
    - aws_dynamodb_table
    - aws_ebs_volume
    - aws_efs_file_system
    - aws_kms_key
    - aws_neptune_cluster
    - aws_opensearch_domain
    - aws_rds_cluster
    - aws_redshift_cluster
    - aws_s3_bucket
  check: no_delete
  message: deleting or replacing this resource loses its data; use a moved block for a rename, or add an exception

- id: limit-deletes
  level: deny
  # These helpers exist only in the state or on the runner's disk. Modules replace them with each release of code.
  except_type: [archive_file, local_file, local_sensitive_file, null_resource, terraform_data]
  check: max_deletes
  value: 10
  message: the plan deletes or replaces too many resources at once; split the change, or add an exception

- id: report-forgotten-resources
  level: warn
  check: no_forget
  message: the resource leaves the state but keeps running; make sure that another stack imports it
