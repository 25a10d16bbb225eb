using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.ReversibleChanges;

/// <summary>The registry of the kinds of reversible change. To add one, list it in <see cref="All"/> and name it in the two messages.</summary>
internal static class ChangeKindRegistry
{
    public const string NoPreviewMessage =
        "`preview: auto` works only on hosts, Kubernetes clusters and PostgreSQL. Set `hosts`, `cluster` or `database`, or write a preview command.";

    public const string NoRollbackMessage =
        "'rollback: auto' works only on hosts, Kubernetes clusters and PostgreSQL. Add 'hosts', 'cluster: NAME' or 'database: NAME', or write a rollback command.";

    private static readonly KubernetesChangeKind KubernetesKind = new();

    public static ImmutableArray<ChangeKind> All { get; } = [KubernetesKind, new HostChangeKind(), new DatabaseChangeKind()];

    /// <summary>Returns the kind of change that a step makes, or null if Cavra cannot preview or undo it.</summary>
    public static ChangeKind? FindForStep(RunbookStep step) => All.FirstOrDefault(kind => kind.AppliesTo(step));

    /// <inheritdoc cref="FindForStep(RunbookStep)"/>
    public static ChangeKind? FindForStep(PlannedStep step) => All.FirstOrDefault(kind => kind.AppliesTo(step));

    /// <summary>Returns the kind of a validated step that has an automatic preview or rollback.</summary>
    public static ChangeKind GetForStep(RunbookStep step) =>
        FindForStep(step) ?? throw new InvalidOperationException($"the step '{step.Name}' makes no reversible kind of change");

    /// <summary>
    /// Returns the kind of a planned step that has an automatic preview or rollback. An omitted step has no target to tell its kind by, and
    /// the digests of stored plans describe it as a Kubernetes change.
    /// </summary>
    public static ChangeKind GetForStep(PlannedStep step) => FindForStep(step) ?? KubernetesKind;
}
