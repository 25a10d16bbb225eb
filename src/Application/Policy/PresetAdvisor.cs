using Cavra.Actors.Application.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Presets;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Application.Policy;

/// <summary>Describes what choosing each preset would mean for a tenant's policy and workers.</summary>
public sealed class PresetAdvisor(PolicyPresetService presets, IGrainFactory grains)
{
    private const int MaxListedWorkers = 20;

    public async Task<PresetOverview> DescribePresetsAsync(Actor actor, CancellationToken cancellationToken)
    {
        var active = await presets.GetActivePolicyAsync(actor.Tenant, cancellationToken);
        var workers = await ListWorkersAsync(actor.Tenant);
        var canChooseAlone = await presets.CanChooseAloneAsync(actor, cancellationToken);
        return new(PresetDescriber.GetPreset(active), canChooseAlone, [.. PolicyPresetCatalog.Names.Select(n => DescribeOption(active, n, workers))]);
    }

    /// <summary>Returns the other effects of switching to a preset, and the workers that do not accept it.</summary>
    public async Task<ImmutableArray<string>> ListWarningsAsync(TenantId tenant, string preset, CancellationToken cancellationToken)
    {
        var active = await presets.GetActivePolicyAsync(tenant, cancellationToken);
        return DescribeOption(active, preset, await ListWorkersAsync(tenant)).Warnings;
    }

    private async Task<List<WorkerView>> ListWorkersAsync(TenantId tenant) =>
    [
        .. (await grains.GetGrain<IWorkerDirectory>("all").ListWorkersAsync())
            .Where(w => w is { InProcess: false, Registered: true, State: not WorkerState.Offline } && w.IsAvailableToTenant(tenant)),
    ];

    private static PresetOption DescribeOption(PolicyData active, string preset, List<WorkerView> workers)
    {
        var change = PresetSwitcher.Switch(active, preset);
        return new(
            preset, PresetDescriber.Describe(preset), change.Policy?.Text, change.Problem,
            [.. change.Warnings, .. DescribeExcludedWorkers(workers, change.Policy ?? active)]);
    }

    private static List<string> DescribeExcludedWorkers(List<WorkerView> workers, PolicyData policy)
    {
        var problems = workers.Select(w => WorkerPresetRules.FindProblem(w, policy)).OfType<string>().Order(StringComparer.Ordinal).ToList();
        return problems.Count <= MaxListedWorkers
            ? problems
            : [.. problems.Take(MaxListedWorkers), $"The same applies to {problems.Count - MaxListedWorkers} more workers."];
    }
}

/// <summary>The presets that a tenant can choose.</summary>
/// <param name="Current">The active preset, or null if the active policy does not use one.</param>
/// <param name="CanChooseAlone">Whether the caller's choice would take effect without a second admin.</param>
/// <param name="Presets">All presets.</param>
public sealed record PresetOverview(string? Current, bool CanChooseAlone, ImmutableArray<PresetOption> Presets);

/// <summary>A preset and the effect of choosing it.</summary>
/// <param name="Name">The preset's name.</param>
/// <param name="Description">A summary of the preset's rules, with one sentence per topic.</param>
/// <param name="Data">The tenant's policy after the switch, in YAML. Null if <c>problem</c> is set.</param>
/// <param name="Problem">The reason why Cavra cannot switch the active policy to this preset, or null.</param>
/// <param name="Warnings">Other effects of the switch, and the workers that do not accept the preset.</param>
public sealed record PresetOption(string Name, ImmutableArray<string> Description, string? Data, string? Problem, ImmutableArray<string> Warnings);
