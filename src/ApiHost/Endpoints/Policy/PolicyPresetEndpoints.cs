using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Policy;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Presets;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.ApiHost.Endpoints.Policy;

/// <summary>The endpoints under <c>/api/v1/policy/preset</c>, which describe the presets and switch between them.</summary>
internal sealed class PolicyPresetEndpoints(PolicyPresetService service, IGrainFactory grains)
{
    private const int MaxReasonLength = 2000;
    private const int MaxListedWorkers = 20;

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/policy/preset").RequireAuthorization(AccessPolicies.AdminOrAuditor);
        group.MapGet(
            "", GetPresetsAsync, new RouteDoc("Get the active preset and the effect of choosing each preset") { ResponseType = typeof(PresetOverview) });
        group
            .MapPost(
                "",
                ChoosePresetAsync,
                new RouteDoc("Propose a preset. In a new tenant, a human admin's first choice takes effect immediately")
                {
                    ResponseType = typeof(PresetChoice),
                    Body = new("PresetRequest", static body => ReadRequest(body)),
                    BodyExample = """{"preset":"team"}""",
                    ErrorCodes =
                    [
                        ApiError.PolicyInFile, ApiError.PolicyCustomized, ApiError.PolicyChanged, ApiError.TooManyProposals,
                    ],
                }
            )
            .RequireAuthorization(AccessPolicies.Admin);
    }

    private static (string? Preset, string? Reason) ReadRequest(JsonBody body) => (
        body.ReadChoice("preset", "The preset (required)", [.. PolicyPresetCatalog.Names]),
        body.ReadMaskedString("reason", "The reason for the change", MaxReasonLength));

    private async Task GetPresetsAsync(HttpContext context)
    {
        if (!await new QueryParameterReader(context).ValidateOrWriteProblemAsync()) return;
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        var active = await service.GetActivePolicyAsync(actor.Tenant, context.RequestAborted);
        var workers = await ListWorkersAsync(actor.Tenant);
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, new PresetOverview(
            PresetDescriber.GetPreset(active),
            await service.CanChooseAloneAsync(actor, context.RequestAborted),
            [.. PolicyPresetCatalog.Names.Select(name => DescribeOption(active, name, workers))]));
    }

    private async Task ChoosePresetAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var (preset, reason) = ReadRequest(body);
        if (preset is null && !body.HasErrors) body.Fail("preset", "is required; use " + string.Join(" or ", PolicyPresetCatalog.Names));
        if (!await body.ValidateOrWriteProblemAsync(context)) return;
        var author = NamedResourceHelper.GetAuthor(context);
        var active = await service.GetActivePolicyAsync(author.Actor.Tenant, context.RequestAborted);
        var option = DescribeOption(active, preset!, await ListWorkersAsync(author.Actor.Tenant));
        var outcome = await service.ChoosePresetAsync(author, preset!, reason, context.RequestAborted);
        await NamedResourceHelper.WriteEditResultAsync(context, outcome, choice => choice with { Warnings = option.Warnings });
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
/// <param name="Current">The active preset, or null if the active policy stands alone.</param>
/// <param name="CanChooseAlone">Whether the caller's choice would take effect without a second admin.</param>
/// <param name="Presets">All presets.</param>
internal sealed record PresetOverview(string? Current, bool CanChooseAlone, ImmutableArray<PresetOption> Presets);

/// <summary>A preset and the effect of choosing it.</summary>
/// <param name="Name">The preset's name.</param>
/// <param name="Description">What the preset means, one sentence for each subject.</param>
/// <param name="Data">The tenant's policy after the switch, in YAML. Null if <c>problem</c> is set.</param>
/// <param name="Problem">The reason why Cavra cannot switch the active policy to this preset, or null.</param>
/// <param name="Warnings">Other effects of the switch, and the workers that do not accept the preset.</param>
internal sealed record PresetOption(string Name, ImmutableArray<string> Description, string? Data, string? Problem, ImmutableArray<string> Warnings);
