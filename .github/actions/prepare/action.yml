name: Prepare the runner
description: Adapts GitHub's Ubuntu runner to the tests, and installs .NET, Node.js and micromamba.

runs:
  using: composite
  steps:
    # GitHub promises only 14 GB. The package tests also copy every installed .NET runtime into their images.
    - name: Free disk space
      shell: bash
      run: sudo rm -rf /usr/local/lib/android /usr/share/dotnet/*
    # The tests install MariaDB, which conflicts with MySQL's packages and cannot open its data.
    - name: Remove MySQL
      shell: bash
      run: |
        sudo apt-get update
        sudo DEBIAN_FRONTEND=noninteractive apt-get purge -y 'mysql-server*' 'mysql-client*'
        sudo rm -rf /var/lib/mysql
    # Some tests run the build, or start a sandbox, as a user who has no AppArmor profile.
    - name: Let other users read the checkout and create user namespaces
      shell: bash
      run: |
        sudo chmod o+x "$HOME"
        sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
    - uses: actions/setup-dotnet@v4
      with:
        global-json-file: global.json
    - uses: actions/setup-node@v4
      with:
        node-version: 20
    # The slow tier installs Vault, Kubernetes, Compose and MySQL with micromamba.
    - uses: mamba-org/setup-micromamba@v2
