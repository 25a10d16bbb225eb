using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Policy.Workers;

/// <summary>Determines the worker capabilities that a runbook requires and explains how to provide them.</summary>
public static class WorkerCapabilityResolver
{
    /// <summary>The capabilities that workers advertise automatically, with the most commonly needed first.</summary>
    public static ImmutableArray<BuiltInCapability> BuiltInCapabilities { get; } =
    [
        .. StepConnectorRegistry.All.SelectMany(c => c.BuiltInCapabilities).DistinctBy(c => c.Name),
        new(StandardWorker.Capability),
        new(Rollout.StopCapability),
        new(SessionPlan.CompressedPlanCapability),
        new(PreviewEstimate.Capability),
    ];

    /// <summary>Returns instructions for adding a capability to a worker.</summary>
    public static string GetSetupHint(string capability) =>
        capability == WorkerPresetRules.Capability ? "to let a worker accept the team preset, restart it with `--policy team`"
        : BuiltInCapabilities.FirstOrDefault(c => c.Name == capability)?.Advice ?? $"start a worker with --capabilities {capability}";

    /// <summary>Returns the capabilities that a runbook and its connectors require. The runbook does not have to be stored.</summary>
    public static ImmutableArray<string> GetRequiredCapabilities(Runbook runbook)
    {
        var forConnectors = runbook.EnumerateAllSteps()
            .SelectMany(s => StepConnectorRegistry.FindByName(s.Step.Connector)!.GetRequiredCapabilities(CreateStubStep(s.Step)));
        return StandardWorker.ReplaceAliases(runbook.WorkerRequirements.Capabilities.Concat(forConnectors));
    }

    /// <summary>
    /// Describes the required capabilities that no worker offers. Returns nothing if one worker offers all of them or if there are no
    /// workers.
    /// </summary>
    /// <param name="offers">The capabilities of each eligible worker.</param>
    public static ImmutableArray<string> DescribeMissingCapabilities(
        IEnumerable<string> capabilities, IReadOnlyCollection<ImmutableArray<string>> offers)
    {
        var requiredList = capabilities.ToList();
        if (offers.Count == 0 || offers.Any(o => requiredList.TrueForAll(o.Contains)))
            return [];
        var missing = requiredList.Where(n => !offers.Any(o => o.Contains(n))).ToList();
        return missing.Count > 0
            ? [.. missing.Select(n => $"No worker has the capability {n}: {GetSetupHint(n)}.")]
            : [$"No single worker has all of these capabilities: {string.Join(", ", requiredList)}."];
    }

    /// <summary>Creates a planned step with only the fields that a connector needs to determine capabilities.</summary>
    private static PlannedStep CreateStubStep(RunbookStep step) => new()
    {
        Number = 1,
        Name = step.Name,
        Phase = StepPhase.Main,
        Command = step.Command,
        Services = step.Services.IsEmpty ? default : step.Services,
        SandboxProfile = "",
        Decision = new PolicyDecision { Verdict = Verdict.Deny, Reason = "", Revision = "" },
        Digest = "",
    };
}
