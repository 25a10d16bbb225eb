using Cavra.Actors.Kubernetes;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>The parts of an <see cref="AdHocCommand"/> for a cluster that a runbook cannot express.</summary>
/// <param name="DeclinesUndo">Whether the requester has said that the change has no rollback.</param>
internal sealed record TypedKubeOptions(string? DefaultNamespace, LocalFiles? Files, bool DeclinesUndo);
