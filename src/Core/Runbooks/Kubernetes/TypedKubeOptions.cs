using Cavra.Actors.Kubernetes;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>The parts of an <see cref="AdHocCommand"/> for a cluster that a runbook cannot express.</summary>
internal sealed record TypedKubeOptions(string? DefaultNamespace, LocalFiles? Files);
