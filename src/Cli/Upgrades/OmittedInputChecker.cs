using Cavra.Actors.Client;
using Cavra.Actors.Hosts;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Plans.Validation;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Uses;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using RunbookVersion = Cavra.Actors.Client.Models.RunbookVersion;
using Schedule = Cavra.Actors.Client.Models.Schedule;

namespace Cavra.Actors.Cli.Upgrades;

/// <summary>Finds the inputs that a runbook's changes use, and that its runs and schedules can no longer omit.</summary>
internal sealed class OmittedInputChecker(UpgradePlanner planner, Runbook runbook)
{
    /// <summary>The inputs that a run must provide, each with the reason.</summary>
    internal List<(string Name, string Problem)> NeededInputs => field ??=
    [
        .. Enum.GetValues<EnvironmentProfile>()
            .SelectMany(profile => Find(profile.ToWireName(), ImmutableSortedDictionary<string, string>.Empty)).DistinctBy(input => input.Name),
    ];

    internal static async Task<OmittedInputChecker> CreateAsync(
        CavraClient client, UpgradePlanner planner, Runbook runbook, RunbookVersion stored, CancellationToken cancellationToken)
    {
        var document = ToDocument(stored);
        runbook = RunbookLoader.AddOptionalInputs(runbook, document);
        if (!runbook.Arguments.Any(argument => argument is { Required: false, Default: null }))
            return new(planner, runbook);
        var used = new List<RunbookDocument>();
        foreach (var use in runbook.Uses.DistinctBy(use => (use.RunbookId, use.Version)))
            used.Add(ToDocument(await client.Runbooks[use.RunbookId].GetAsync(new() { Version = use.Version }, cancellationToken)));
        return new(planner, new UsedStepTracer(runbook, used).MarkSteps(document));
    }

    /// <param name="isUpgraded">Whether the server already runs this release.</param>
    internal IEnumerable<UpgradeFinding> Check(IEnumerable<Schedule> schedules, bool isUpgraded)
    {
        var advice = isUpgraded ? "" : " Before the upgrade, Cavra saves that only together with another edit, such as a new description.";
        foreach (var (name, problem) in NeededInputs)
            yield return new("input_needed", $"The input {name} {problem}{advice}");
        foreach (var schedule in schedules)
        {
            var names = Find(schedule.EnvironmentProfile, PlannerInputConverter.ReadInputs(schedule.Inputs)).Select(input => input.Name).ToList();
            if (names.Count > 0)
            {
                yield return new("schedule_lacks_input", $"The schedule {schedule.Name} gives no value for {string.Join(", ", names)}, so this "
                    + "release refuses its runs. Add the values with `cavra schedule edit`, or change the runbook.");
            }
        }
    }

    internal static RunbookDocument ToDocument(RunbookVersion stored) =>
        new(stored.RunbookId, (int)stored.Version, stored.Digest, stored.Source, stored.ContentType, "", default, "");

    private IEnumerable<(string Name, string Problem)> Find(string profile, ImmutableSortedDictionary<string, string> given)
    {
        if (!runbook.GetAllInputDeclarations().Any(input => input is { Required: false, Default: null }))
            return [];
        var request = planner.CreateRequest(runbook, profile, given);
        var environment = EnvironmentProfileCatalog.GetRules(request.Profile).Environment;
        if (!runbook.Environments.Contains(environment))
            return [];
        var host = planner.Inventory.Get<InventoryHost>().Values.FirstOrDefault(candidate => candidate.Environment == environment)?.Name;
        var compiled = PlanCompiler.Compile(request with { Runbook = runbook, InputsJson = SampleInputBuilder.Build(runbook, given, host) });
        return OmittedInputRule.ListRefusedInputs(runbook, compiled.Problems, given.Keys);
    }
}
