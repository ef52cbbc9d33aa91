# Data and services that anyone on the internet could reach.
# A rule without `type` applies to every resource that has the attribute.

- id: s3-private-acl
  level: deny
  type: [aws_s3_bucket, aws_s3_bucket_acl]
  path: acl
  op: not_in
  value: [public-read, public-read-write, authenticated-read]
  unknown: allow # the provider computes acl when it is not set
  message: the ACL grants access to everyone; use private and grant access with a bucket policy

- &public-access-block
  id: s3-block-public-acls
  level: deny
  when: [{path: block_public_acls, op: declared}]
  path: block_public_acls
  op: eq
  value: true
  message: set all four arguments of the public access block to true
- <<: *public-access-block
  id: s3-block-public-policy
  when: [{path: block_public_policy, op: declared}]
  path: block_public_policy
- <<: *public-access-block
  id: s3-ignore-public-acls
  when: [{path: ignore_public_acls, op: declared}]
  path: ignore_public_acls
- <<: *public-access-block
  id: s3-restrict-public-buckets
  when: [{path: restrict_public_buckets, op: declared}]
  path: restrict_public_buckets

- id: not-publicly-accessible
  level: deny
  except_type: aws_docdb_cluster_instance # it is never public, and has no such argument
  when: [{path: publicly_accessible, op: declared}]
  path: publicly_accessible
  op: eq
  value: false
  message: databases and brokers must not have a public address; set publicly_accessible = false

- id: resource-policy-not-public
  level: deny
  type:
    - aws_ecr_repository_policy
    - aws_kms_key*
    - aws_s3_bucket
    - aws_s3_bucket_policy
    - aws_secretsmanager_secret*
    - aws_sns_topic
    - aws_sns_topic_policy
    - aws_sqs_queue*
  when:
    - {path: "policy.Statement[*].Effect", op: eq, value: Allow}
    - {path: "policy.Statement[*].Condition", op: absent}
  path: policy.Statement[*].Principal[*][*]
  op: ne
  value: "*"
  unknown: allow # see policy-known-at-plan-time
  message: the statement allows every principal; name the principals or add a Condition

- id: lambda-url-authenticated
  level: warn
  type: aws_lambda_function_url
  path: authorization_type
  op: eq
  value: AWS_IAM
  message: anyone can invoke this function; set authorization_type = "AWS_IAM" unless it is meant to be public
