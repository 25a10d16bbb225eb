# Dumps a PostgreSQL database, uploads the dump to S3 or MinIO, and deletes all but the newest backups.
# A failure stops the run before any is deleted.
# To run it every night: cavra schedule add backup --runbook rb-database-backup --cron "30 2 * * *"
# For MySQL or MariaDB, use: command: [mysqldump, --routines, --events, --result-file=backup.dump]
runbook_id: rb-database-backup
title: Back up a database to a bucket
owner: operations
match: {ticket_prefix: "DUMP-"}
environments: [dev, staging, prod]
inputs:
  - {name: database, default: shop, pattern: "[a-z0-9][a-z0-9_-]*", description: "Name of the database in Cavra's inventory"}
  - {name: cloud, default: aws-prod, pattern: "[a-z0-9][a-z0-9-]*", description: "Name of the cloud in Cavra's inventory"}
  - {name: bucket, default: backups, pattern: "[a-z0-9][a-z0-9.-]*", description: "Name of the bucket"}
  - {name: keep, default: "14", pattern: "[1-9][0-9]{0,3}", description: "Number of backups to keep"}

steps:
  - name: Dump the database
    database: "{{inputs.database}}"
    command: [pg_dump, --format=custom, --file=backup.dump]
    on_failure: fail

  # The dump goes from the worker straight to the bucket.
  - name: Upload the dump
    target: "cloud/{{inputs.cloud}}"
    command: aws s3 cp --no-progress /work/backup.dump "s3://{{inputs.bucket}}/{{inputs.database}}/$(date -u +%Y%m%dT%H%M%SZ).dump"
    irreversible: true
    timeout: 45m
    on_failure: fail

  - name: Delete the oldest backups
    target: "cloud/{{inputs.cloud}}"
    command: |
      aws s3 ls "s3://{{inputs.bucket}}/{{inputs.database}}/" >/tmp/objects
      cut -c32- /tmp/objects | grep -Ex '[0-9]{8}T[0-9]{6}Z\.dump' | sort | head -n "-{{inputs.keep}}" >/tmp/expired
      while read -r name; do
        aws s3 rm "s3://{{inputs.bucket}}/{{inputs.database}}/$name"
      done </tmp/expired
    irreversible: true
    on_failure: fail
