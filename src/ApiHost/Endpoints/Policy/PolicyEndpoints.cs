using System.Text.Json.Serialization;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Presets;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Registries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Policy;

/// <summary>The endpoints under <c>/api/v1/policy</c> that return the active policy and validate policy text without saving it.</summary>
internal sealed class PolicyEndpoints(
    PolicyDataProvider policySource, IRegistryDirectory<AcceptedPolicy> acceptedPolicies, PolicyTextValidator validator)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/policy").RequireAuthorization(AccessPolicies.AdminOrAuditor);
        group.MapGet("", GetActivePolicyAsync, new RouteDoc("Get the active policy and its source") { ResponseType = typeof(PolicyInForce) });
        group
            .MapPost(
                "/check",
                ValidatePolicyAsync,
                new RouteDoc("Validate a policy and return errors and warnings. Nothing is saved")
                {
                    ResponseType = typeof(PolicyCheck),
                    Body = new("PolicyText", static body => ReadPolicyText(body)),
                    BodyExample = """{"data":"version: 1\n..."}""",
                }
            )
            .RequireAuthorization(AccessPolicies.Admin);
    }

    private static string ReadPolicyText(JsonBody body) => body.ReadString("data", "The policy, in YAML", PolicyData.MaxBytes, required: true) ?? "";

    private async Task GetActivePolicyAsync(HttpContext context)
    {
        if (!await new QueryParameterReader(context).ValidateOrWriteProblemAsync()) return;
        // Refresh first: the console requests the policy right after a proposal is accepted, possibly before this server has loaded it.
        await acceptedPolicies.RefreshAsync(context.RequestAborted);
        var tenant = AuthenticatedCaller.FromContext(context).Actor.Tenant;
        var data = policySource.GetForTenant(tenant);
        var proposal = policySource.FilePath is null ? acceptedPolicies.GetItems(tenant).GetValueOrDefault(AcceptedPolicy.Name)?.Proposal : null;
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, new PolicyInForce
        {
            Kept = policySource.FilePath is not null ? PolicyKeeping.File : proposal is not null ? PolicyKeeping.Accepted : PolicyKeeping.Shipped,
            File = policySource.FilePath,
            Revision = data.Revision,
            Data = data.Text,
            Preset = PresetDescriber.GetPreset(data),
            Effective = data.Preset is null ? null : EffectivePolicyFormatter.Format(data),
            Problem = policySource.Problem is not null && proposal?.Revision != data.Revision ? policySource.Problem : null,
            Proposal = proposal,
            Summary = PolicySummary.FromPolicy(data),
        });
    }

    private async Task ValidatePolicyAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var text = ReadPolicyText(body);
        if (await body.ValidateOrWriteProblemAsync(context))
            await ApiResponseWriter.WriteJsonAsync(
                context, StatusCodes.Status200OK, validator.ValidatePolicy(AuthenticatedCaller.FromContext(context).Actor.Tenant, text).Check);
    }
}

/// <summary>The origin of a tenant's active policy.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<PolicyKeeping>))]
internal enum PolicyKeeping
{
    /// <summary>The default policy of this release, unchanged.</summary>
    Shipped,

    /// <summary>A file on the servers that applies to all tenants. To change the policy, edit the file.</summary>
    File,

    /// <summary>A proposal from one admin that another admin accepted.</summary>
    Accepted,
}

/// <summary>The active policy.</summary>
internal sealed record PolicyInForce
{
    /// <summary>The origin of the policy.</summary>
    public required PolicyKeeping Kept { get; init; }

    /// <summary>The path of the policy file, or null if the policy does not come from a file.</summary>
    public string? File { get; init; }

    /// <summary>The SHA-256 hash of the policy text. Policy decisions refer to the policy by this hash.</summary>
    public required string Revision { get; init; }

    /// <summary>The policy text, in YAML.</summary>
    public required string Data { get; init; }

    /// <summary>The preset, or null if the policy stands alone. The default policy is <c>strict</c>.</summary>
    public string? Preset { get; init; }

    /// <summary>If the policy text names a preset, the policy together with everything that the preset supplies, in YAML.</summary>
    public string? Effective { get; init; }

    /// <summary>The error that prevents a newer version of the policy from becoming active, or null if there is none.</summary>
    public string? Problem { get; init; }

    /// <summary>The accepted proposal, including who proposed and who accepted it. Null for a policy file or the default policy.</summary>
    public PolicyProposal? Proposal { get; init; }

    /// <summary>The parts of the policy that determine who must approve a step.</summary>
    public required PolicySummary Summary { get; init; }
}
