using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Policy;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Presets;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Policy;

/// <summary>The endpoints that return the active policy, switch its preset, and test a policy without saving it.</summary>
internal sealed class PolicyEndpoints(
    PolicyDataProvider policySource, IRegistryDirectory<AcceptedPolicy> acceptedPolicies, PolicyTextValidator validator, PolicyTrialRunner trials,
    PolicyPresetService presets, PresetAdvisor advisor)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/policy").RequireAuthorization(AccessPolicies.AdminOrAuditor);
        group.MapGet("", GetAsync).WithSummary("Get the active policy and its source").WithQuery<NoQuery>();
        group.MapGet("/preset", GetPresetsAsync).WithSummary("Get the active preset and the effect of choosing each preset").WithQuery<NoQuery>();
        group.MapPost("/preset", ChoosePresetAsync)
            .WithSummary("Propose a preset. In a new tenant, a human admin's first choice takes effect immediately")
            .WithRequestExample("""{"preset":"team"}""")
            .ProducesErrors(ApiError.PolicyInFile, ApiError.PolicyCustomized, ApiError.PolicyChanged, ApiError.TooManyProposals)
            .RequireAuthorization(AccessPolicies.Admin);
        group.MapPost("/check", Check)
            .WithSummary("Validate a policy and return errors and warnings. Nothing is saved")
            .WithRequestExample("""{"data":"version: 1\n..."}""")
            .RequireAuthorization(AccessPolicies.Admin);
        routes.MapPost("/api/v1/policy/trials", SimulateAsync)
            .WithSummary("Evaluate past runs against a draft policy and compare the results with those of the active policy")
            .WithRequestExample("""{"data":"version: 1\n...","since":"2026-10-01T00:00:00Z"}""")
            .RequireAuthorization(AccessPolicies.Admin);
    }

    private async Task<ApiResult<PolicyInForce>> GetAsync(ApiCaller caller, CancellationToken token)
    {
        var data = await presets.GetActivePolicyAsync(caller.Tenant, token);
        var accepted = acceptedPolicies.GetItems(caller.Tenant).GetValueOrDefault(AcceptedPolicy.Name);
        var proposal = policySource.FilePath is null ? accepted?.Proposal : null;
        var storedOrigin = proposal is null ? PolicyKeeping.Shipped : PolicyKeeping.Accepted;
        return new PolicyInForce
        {
            Kept = policySource.FilePath is null ? storedOrigin : PolicyKeeping.File,
            File = policySource.FilePath,
            Revision = data.Revision,
            Data = data.Text,
            Preset = PresetDescriber.GetPreset(data),
            Effective = data.Preset is null ? null : EffectivePolicyFormatter.Format(data),
            Problem = proposal?.Revision == data.Revision ? null : policySource.Problem,
            Proposal = proposal,
            Summary = PolicySummary.FromPolicy(data),
        };
    }

    private async Task<ApiResult<PresetOverview>> GetPresetsAsync(ApiCaller caller, CancellationToken token) =>
        await advisor.DescribePresetsAsync(caller.Actor, token);

    private async Task<ApiResult<PresetChoice>> ChoosePresetAsync(
        PresetRequest request, RequestErrors errors, ApiCaller caller, CancellationToken token)
    {
        if (request.Preset is null && !errors.Contains("preset"))
            errors.Fail("preset", "is required; use " + string.Join(" or ", PolicyPresetCatalog.Names));
        if (errors.HasErrors) return errors.ToRefusal();
        var warnings = await advisor.ListWarningsAsync(caller.Tenant, request.Preset!, token);
        var outcome = await presets.ChoosePresetAsync(caller.ToAuthor(), request.Preset!, request.Reason, token);
        return ApiResults.From(outcome, choice => choice with { Warnings = warnings });
    }

    private ApiResult<PolicyCheck> Check(PolicyText request, ApiCaller caller) => validator.Check(caller.Tenant, request.Data);

    private async Task<ApiResult<PolicyTrialReport>> SimulateAsync(
        PolicyTrialRequest request, RequestErrors errors, ApiCaller caller, CancellationToken token)
    {
        var policy = PolicyTextValidator.Parse(request.Data, errors, isTrial: true);
        if (errors.HasErrors) return errors.ToRefusal();
        return await trials.RunTrialAsync(caller.Actor, policy!, request.Since, token);
    }
}
