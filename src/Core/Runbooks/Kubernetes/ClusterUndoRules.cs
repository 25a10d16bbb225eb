using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Undo;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>Undoes a change in a cluster from the objects that the worker's proxy has saved.</summary>
internal sealed class ClusterUndoRules : IUndoRules
{
    public string ObjectsName => "Kubernetes objects";

    /// <summary>The step must be unable to change anything outside its cluster.</summary>
    public string? FindProblem(RunbookStep step)
    {
        if (FindOutsideField(step) is not { } field)
            return null;
        return $"This step can make changes outside the cluster because it sets '{field}', and 'rollback: auto' cannot undo those changes. Move them to a separate step, or write a rollback command.";
    }

    public string? FindIrreversibleAction(AnalyzedCommand command) => KubeUndoForecast.FindIrreversibleAction(command);

    public Reversal GetReversal(PlannedStep step) => KubeUndoForecast.ForRollback(step.Command);

    public Reversal ForecastOffer(PlannedStep step, RunbookStep source)
    {
        if (step is { Copy: not null } or { Cluster: null or { DeletesPods: true } })
            return Reversal.None;
        var reversal = KubeUndoForecast.ForOffer(step.Command);
        return reversal == Reversal.None || FindOutsideField(source) is null ? reversal : Reversal.Partial;
    }

    public string? GetScope(PlannedStep step) => step.Cluster?.Name;

    public RunbookStep AddUndoTarget(RunbookStep undo, UndoPart part)
    {
        var namespaces = part.Steps.Select(FindOnlyNamespace).Distinct().ToList();
        return undo with { Cluster = part.Steps[0].Cluster?.Name, Namespace = namespaces is [var only] ? only : null };
    }

    private static string? FindOnlyNamespace(PlannedStep step) => step.Cluster?.WriteNamespaces is [var name] ? name : null;

    private static string? FindOutsideField(RunbookStep step)
    {
        if (!step.Network.IsEmpty)
            return "network";
        if (!step.Writable.IsEmpty)
            return "writable";
        if (!step.Services.IsEmpty)
            return "services";
        return null;
    }
}
