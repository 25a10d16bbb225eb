using System.Text.Json.Serialization;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Registries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Policy;

/// <summary><c>/api/v1/policy</c>: the policy in force, and checks of a text before it counts.</summary>
internal sealed class PolicyRoutes(PolicyDataSource policy, IRegistryDirectory<AcceptedPolicy> accepted, PolicyReview review)
{
    /// <summary>Maps the routes.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/policy").RequireAuthorization(AccessPolicies.Oversight);
        group.Get("", Show, new RouteDoc("Get the active policy and how it is managed") { Answer = typeof(PolicyInForce) });
        group
            .Post(
                "/check",
                Check,
                new RouteDoc("Validate a policy and return errors and warnings. Nothing is saved")
                {
                    Answer = typeof(PolicyCheck),
                    Body = new("PolicyText", static body => Text(body)),
                    BodyExample = """{"data":"version: 1\n..."}""",
                }
            )
            .RequireAuthorization(AccessPolicies.Admin);
    }

    private static string Text(JsonBody body) => body.Text("data", "The policy, in YAML", PolicyData.MaxBytes, required: true) ?? "";

    private async Task Show(HttpContext context)
    {
        if (!await new Query(context).IsGood()) return;
        // Pages ask as soon as an accepted one is stored, which may be before this host has read it.
        await accepted.Refresh(context.RequestAborted);
        var tenant = Caller.Of(context).Actor.Tenant;
        var data = policy.Of(tenant);
        var proposal = policy.File is null ? accepted.Of(tenant).GetValueOrDefault(AcceptedPolicy.Name)?.Proposal : null;
        await Answer.Json(context, StatusCodes.Status200OK, new PolicyInForce
        {
            Kept = policy.File is not null ? PolicyKeeping.File : proposal is not null ? PolicyKeeping.Accepted : PolicyKeeping.Shipped,
            File = policy.File,
            Revision = data.Revision,
            Data = data.Text,
            Problem = policy.Problem is not null && proposal?.Revision != data.Revision ? policy.Problem : null,
            Proposal = proposal,
        });
    }

    private async Task Check(HttpContext context)
    {
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var text = Text(body);
        if (await body.IsGood(context))
            await Answer.Json(context, StatusCodes.Status200OK, review.Of(Caller.Of(context).Actor.Tenant, text).Check);
    }
}

/// <summary>Where a tenant's policy comes from.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<PolicyKeeping>))]
internal enum PolicyKeeping
{
    /// <summary>It is the one of this release: nobody has changed it.</summary>
    Shipped,

    /// <summary>A file on the hosts, for all tenants; it is changed there.</summary>
    File,

    /// <summary>An admin proposed it and another one accepted it.</summary>
    Accepted,
}

/// <summary>The policy in force.</summary>
internal sealed record PolicyInForce
{
    /// <summary>Where it comes from.</summary>
    public required PolicyKeeping Kept { get; init; }

    /// <summary>The file; null when it is none.</summary>
    public string? File { get; init; }

    /// <summary>SHA-256 of the text, as decisions name it.</summary>
    public required string Revision { get; init; }

    /// <summary>The text.</summary>
    public required string Data { get; init; }

    /// <summary>Why newer content is not in force; null when there is none.</summary>
    public string? Problem { get; init; }

    /// <summary>Who proposed and accepted it; null for a file and the release's own.</summary>
    public PolicyProposal? Proposal { get; init; }
}
