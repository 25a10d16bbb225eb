using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Spelling;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>Tells whether a command sends the same requests in each dry run and in the real run. Only then is it held to its preview.</summary>
internal static class DryRunPredictability
{
    /// <summary>The other verbs enter pods, or act on whatever they find while they wait.</summary>
    private static readonly FrozenSet<string> Verbs = WordSet.FromText(
        "annotate apply autoscale cordon create delete expose label patch replace rollout scale set taint uncordon");

    /// <summary>The programs whose output depends only on their input. A chart can render the time or random values.</summary>
    private static readonly FrozenSet<string> Helpers = WordSet.FromText(
        "kubectl oc awk base64 cat cd cut echo export grep head jq printf read sed sleep sort tail tr true uniq xargs yq");

    private static readonly string[] ChangingValues = ["random", "RANDOM", "$$", "SECONDS", "EPOCH"];

    public static bool IsExact(StepCommand command)
    {
        if (KubeCommandText.MayBranch(command) || KubeEditFinder.ListCalls(command) is not { } calls)
            return false;
        var text = KubeCommandText.Format(command);
        if (Array.Exists(ChangingValues, value => text.Contains(value, StringComparison.Ordinal)))
            return false;
        var changes = calls.FindAll(call => !KubeEditFinder.IsPreparation(call) && call.Program is "kubectl" or "oc");
        return calls.TrueForAll(call => Helpers.Contains(call.Program))
            && changes.TrueForAll(call => Verbs.Contains(call.Subcommand.Verb?.Text ?? ""))
            && changes.Skip(1).All(NamesItsObjects);
    }

    /// <summary>What a later call selects can depend on how controllers have responded to an earlier one.</summary>
    private static bool NamesItsObjects(AnalyzedCommand call) => !call.Arguments.Any(word => word.Dynamic
        || word.Text is ['-', 'l', ..] or "--all" or "--prune"
        || word.Text.Split('=')[0] is "--selector" or "--field-selector");
}
