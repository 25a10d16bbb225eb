# Imported from the AWX job template Deploy shop in awx.json. To get its playbooks: git clone --recurse-submodules https://git.example.org/ops/shop.git shop-playbooks && git -C shop-playbooks checkout main
runbook_id: rb-deploy-shop
title: Deploy shop
description: Brings a release to the web servers.
inputs:
  - name: release
    required: true
    max_length: 20
    description: "Which release? As in the shop's changelog"
  - name: workers
    type: integer
    required: true
    default: "4"
    pattern: "[1-9]|[1-5][0-9]|6[0-4]"
    description: Workers
  - name: colour
    default: blue
    enum: [blue, green]
    description: Colour
hosts: "group=web, group=inventory_production"
rollout: {at_once: 100%}

steps:
  - name: Deploy shop
    connector: ansible
    folder: shop-playbooks
    inventory: group=inventory_production
    become: root
    command: [deploy.yml, "--diff", "-v", "--tags", "app,config", "--skip-tags", slow, "-e", "release={{inputs.release}}", "-e", "{\"workers\": {{inputs.workers}}}", "-e", "colour={{inputs.colour}}", "-e", "@/run/cavra/credentials/cred-db-pass", "-e", channel=stable, "-e", "{\"retries\": 3}", "-e", "{\"keep\": [\"app\",\"log\"]}"]
    timeout: "15m"
    credentials: [cred-db-pass]
