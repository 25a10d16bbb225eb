# The objects are those of deploy/kubernetes/base, which lies in here as base/: templates only change what values say.
apiVersion: v2
name: cavra
description: Runs operators' runbooks under policy, approval and evidence
type: application
# As Directory.Build.props has it; ./cavra package sets the package's own.
version: 1.3.0
appVersion: 1.3.0
kubeVersion: ">=1.33.0-0"
