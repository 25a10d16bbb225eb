using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Workers;

/// <summary>What a worker must offer for a runbook, and how one comes to offer it.</summary>
public static class WorkerNeeds
{
    /// <summary>Every capability that workers offer by themselves, in the order in which people ask for them.</summary>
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

    /// <summary>What brings a capability to a worker.</summary>
    public static string Advice(string capability) =>
        OwnCapabilities.FirstOrDefault(c => c.Name == capability)?.Advice ?? $"start a worker with --capabilities {capability}";

    /// <summary>What the steps of a stored or unstored runbook need, and the runbook itself.</summary>
    public static ImmutableSortedSet<string> Of(Runbook runbook)
    {
        var needs = runbook.WorkerRequirements.Capabilities.ToImmutableSortedSet(StringComparer.Ordinal);
        return needs.Union(runbook.Numbered().SelectMany(s =>
            StepConnectorTable.Find(s.Step.Connector)!.Capabilities(Outline(s.Step)).Concat(PlannedFields.Needs(s.Step))));
    }

    /// <summary>Sentences on what no worker offers; none when one offers everything, or when there is no worker to judge by.</summary>
    /// <param name="offers">The capabilities of each worker that may take the run.</param>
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

    /// <summary>As much of a step as a connector asks for here.</summary>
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
