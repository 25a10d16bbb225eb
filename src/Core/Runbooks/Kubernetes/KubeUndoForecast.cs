using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>Tells from a command how much of it saved objects can take back. The worker's findings correct this later.</summary>
internal static class KubeUndoForecast
{
    private static readonly string[] IrreversibleVerbs = ["exec", "attach", "cp", "debug", "drain", "port-forward", "rsh", "rsync"];

    private static readonly string[] UnrecoverableResources =
    [
        "ns", "namespace", "project", "crd", "customresourcedefinition", "pv", "persistentvolume", "pvc", "persistentvolumeclaim",
        "po", "pod", "job", "no", "node", "volumesnapshot", "volumesnapshotcontent",
    ];

    public static string? FindIrreversibleAction(AnalyzedCommand command)
    {
        if (command is not { Program: "kubectl" or "oc", AppearsReadOnly: false, Subcommand.Verb: { Dynamic: false } verb })
            return null;
        if (IrreversibleVerbs.Contains(verb.Text))
            return $"{command.Program} {verb.Text}";
        if (verb.Text != "delete" || command.Subcommand.Operands is not [{ Dynamic: false } target, ..])
            return null;
        // A name with an API group, such as jobs.example.com, may be a custom resource, so it is left to the proxy.
        var resource = target.Text.Split('/')[0].ToLowerInvariant().Split(',')
            .FirstOrDefault(name => UnrecoverableResources.Any(known => name == known || name == known + "s"));
        return resource is null ? null : $"{command.Program} delete {resource}";
    }

    /// <summary>Returns the reversal of a step that has no rollback. A drain's cordon can be undone, but not its evictions.</summary>
    public static Reversal ForOffer(StepCommand command)
    {
        var changes = ListCalls(command).FindAll(call => call is { Program: "kubectl" or "oc" or "helm", AppearsReadOnly: false, IsInPod: false });
        // A read of a Secret needs an approval, but leaves nothing to undo.
        changes.RemoveAll(call => call.Subcommand.Verb?.Text is "get" or "describe" or "status");
        if (changes.TrueForAll(call => FindIrreversibleAction(call) is not null && call.Subcommand.Verb?.Text != "drain"))
            return Reversal.None;
        return changes.Exists(call => FindIrreversibleAction(call) is not null) ? Reversal.Partial : ForRollback(command);
    }

    public static Reversal ForRollback(StepCommand command) => ListCalls(command).Exists(RestartsWorkload) ? Reversal.State : Reversal.Exact;

    private static List<AnalyzedCommand> ListCalls(StepCommand command) => [.. CommandAnalyzer.Analyze(command, isOnHosts: false).Commands];

    private static bool RestartsWorkload(AnalyzedCommand command) =>
        command is { Program: "kubectl" or "oc", Subcommand.Verb.Text: "rollout" } && command.Arguments.Any(word => word.Text == "restart");
}
