using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Workers;

/// <summary>Determines the worker capabilities that a runbook requires and explains how to provide them.</summary>
public static class WorkerNeeds
{
    /// <summary>The capabilities that workers advertise automatically, with the most commonly needed first.</summary>
    public static ImmutableArray<OwnCapability> OwnCapabilities { get; } =
    [
        .. StepConnectorTable.All.SelectMany(c => c.Offers).DistinctBy(c => c.Name),
        new(InputFile.Capability),
        new(Rollout.StopCapability),
        new(StepTemplate.ArgumentsCapability),
        new(StepTemplate.OwnOutputsCapability),
        new(SessionPlan.LongCapability),
        .. PlannedFields.Capabilities.Select(name => new OwnCapability(name)),
    ];

    /// <summary>Returns instructions for adding a capability to a worker.</summary>
    public static string Advice(string capability) =>
        OwnCapabilities.FirstOrDefault(c => c.Name == capability)?.Advice ?? $"start a worker with --capabilities {capability}";

    /// <summary>Returns the capabilities that a runbook and its steps require. The runbook does not have to be stored.</summary>
    public static ImmutableSortedSet<string> Of(Runbook runbook)
    {
        var needs = runbook.WorkerRequirements.Capabilities.ToImmutableSortedSet(StringComparer.Ordinal);
        return needs.Union(runbook.Numbered().SelectMany(s =>
            StepConnectorTable.Find(s.Step.Connector)!.Capabilities(Outline(s.Step)).Concat(PlannedFields.Needs(s.Step))));
    }

    /// <summary>
    /// Describes the required capabilities that no worker offers. Returns nothing if one worker offers all of them or if there are no
    /// workers.
    /// </summary>
    /// <param name="offers">The capabilities of each eligible worker.</param>
    public static ImmutableArray<string> Lacking(IEnumerable<string> needs, IReadOnlyCollection<ImmutableArray<string>> offers)
    {
        var wanted = needs.ToList();
        if (offers.Count == 0 || offers.Any(o => wanted.TrueForAll(o.Contains)))
            return [];
        var nowhere = wanted.Where(n => !offers.Any(o => o.Contains(n))).ToList();
        return nowhere.Count > 0
            ? [.. nowhere.Select(n => $"No worker offers {n}: {Advice(n)}.")]
            : [$"No single worker offers all of {string.Join(", ", wanted)}."];
    }

    /// <summary>Creates a planned step with only the fields that a connector needs to determine capabilities.</summary>
    private static PlannedStep Outline(RunbookStep step) => new()
    {
        Number = 1,
        Name = step.Name,
        Phase = StepPhase.Main,
        Command = step.Command,
        Become = step.Become ?? step.Rollback?.Become,
        Services = step.Services.IsEmpty ? default : step.Services,
        SandboxProfile = "",
        Decision = new PolicyDecision { Verdict = Verdict.Deny, Reason = "", Revision = "" },
        Digest = "",
    };
}
