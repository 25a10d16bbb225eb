using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Kubernetes;

/// <summary>Finds steps that run a Kubernetes client in a sandbox from which no cluster can be reached.</summary>
public static class MissingClusterDetector
{
    /// <summary>Returns a warning that names the affected steps, or no warning if there are none.</summary>
    public static ImmutableArray<string> GetWarnings(SessionPlan plan)
    {
        var steps = plan.Steps.Where(s => s is { Cluster: null, Omitted: null, Ask: null, Network.IsEmpty: true })
            .Where(s => StepConnectorRegistry.FindForStep(s) is { SupportsCluster: true })
            .Select(s => (s.Number, Program: FindClient(s.Command))).Where(s => s.Program is not null).ToList();
        if (steps.Count == 0)
            return [];
        var subject = steps is [var only] ? $"Step {only.Number} runs" : $"Steps {string.Join(", ", steps.Select(s => s.Number))} run";
        return [$"{subject} {steps[0].Program} without a cluster, so no API server is reachable. Set `cluster: NAME` on the step or the runbook, or "
            + "pass --cluster NAME with an ad hoc command. To list the available clusters, run `cavra kube list`."];
    }

    /// <summary>Returns the Kubernetes client that a shell command starts, or null if it starts none.</summary>
    public static string? FindClient(string commandText) => FindClient(AdHocRunbookBuilder.ToStepCommand(commandText));

    private static string? FindClient(StepCommand command) => CommandAnalyzer.Analyze(command).Commands
        .FirstOrDefault(c => c.Program is "kubectl" or "oc" or "helm" && !IsOffline(c))?.Program;

    private static bool IsOffline(AnalyzedCommand command) =>
        command.Subcommand.Verb?.Text is "version" or "kustomize" or "template" or "lint" or "package" or "completion" or "help";
}
