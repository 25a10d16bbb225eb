using Cavra.Actors.Access;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Policy;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Teams;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Teams;

/// <summary>The active access list.</summary>
/// <param name="Items">The entries, in the policy's order.</param>
internal sealed record AccessList(ImmutableArray<AccessListItem> Items);

/// <summary>An access entry and its current effect.</summary>
/// <param name="Entry">The entry.</param>
/// <param name="TargetCount">The number of hosts, clusters and databases that it names.</param>
/// <param name="IsMember">Whether the caller is in its group.</param>
internal sealed record AccessListItem(AccessEntry Entry, int TargetCount, bool IsMember);

/// <summary>Lists the policy's access entries, and proposes changes to them.</summary>
internal sealed class AccessEndpoints(AccessMapProvider maps, PolicyPresetService policies, PolicyProposalService proposals)
{
    private const int MaxTextLength = 2000;

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/access").RequireAuthorization(AccessPolicies.Read);
        group.MapTypedGet("", ListEntriesAsync, new RouteDoc("List the entries that limit targets and runbooks to teams"));
        group.MapTypedPost("", ProposeEntryAsync, new RouteDoc("Propose a policy with one more access entry")
        {
            Status = 201,
            Body = new("AccessRequest", static body => ReadRequest(body)),
            BodyExample = """{"group":"payments","targets":"team=payments","runbooks":["rb-pay-*"]}""",
            ErrorCodes = [ApiError.PolicyInFile, ApiError.TooManyProposals],
        }).RequireAuthorization(AccessPolicies.Admin);
        group.MapTypedPost("/{id}/remove", ProposeRemovalAsync, new RouteDoc("Propose a policy without an access entry")
        {
            Status = 201,
            Body = new("AccessRemoval", static body => ReadReason(body)),
            BodyExample = """{"reason":"the team was merged"}""",
            ErrorCodes = [ApiError.PolicyInFile, ApiError.PolicyCustomized, ApiError.TooManyProposals],
        }).RequireAuthorization(AccessPolicies.Admin);
    }

    private static (AccessEntry Entry, string? Reason) ReadRequest(JsonBody body)
    {
        var entry = new AccessEntry
        {
            Id = body.ReadName("id", "The entry's ID (default: derived from the group)", 64) ?? "",
            Group = body.ReadName("group", "A group or role, or account:NAME for a service account", 256, required: true) ?? "",
            Targets = body.ReadName("targets", "A selector for hosts, clusters and databases", MaxTextLength),
            Runbooks = [.. body.ReadNameList("runbooks", "Runbook IDs. A final * matches the rest of an ID", 100, RunbookIds.MaxLength) ?? []],
            Can = [],
        };
        return (entry with { Can = ReadPermissions(body, entry) }, ReadReason(body));
    }

    private static ImmutableArray<AccessPermission> ReadPermissions(JsonBody body, AccessEntry entry)
    {
        var all = Enum.GetValues<AccessPermission>();
        var description = $"The allowed actions: {WireNames<AccessPermission>.All} (default: all except edit_runbooks)";
        if (body.ReadNameList("can", description, 10, 32) is not { } names)
            return [.. all.Where(p => p != AccessPermission.EditRunbooks && (p != AccessPermission.RunCommands || entry.Targets is not null))];
        if (names.Count == 0 || !names.TrueForAll(name => WireNames<AccessPermission>.TryParse(name, out _)))
            body.Fail("can", "must list one or more of " + WireNames<AccessPermission>.All);
        return [.. all.Where(permission => names.Contains(permission.ToWireName()))];
    }

    private static string? ReadReason(JsonBody body) =>
        body.ReadMaskedString("reason", "The reason for the change", MaxTextLength) is { Length: > 0 } reason ? reason : null;

    private async Task<ApiResult<AccessList>> ListEntriesAsync(HttpContext context)
    {
        if (!await new QueryParameterReader(context).ValidateOrWriteProblemAsync()) return ApiResult<AccessList>.ProblemWritten;
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        var rules = (await maps.GetMapAsync(actor.Tenant)).Rules;
        if (rules.IsEmpty) return new AccessList([]);
        var targets = maps.ListTargets(actor.Tenant).ToList();
        return new AccessList([.. rules.Select(rule => new AccessListItem(rule.Entry, targets.Count(rule.NamesTarget), rule.HasMember(actor)))]);
    }

    private async Task<ApiResult<PolicyProposal>> ProposeEntryAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return ApiResult<PolicyProposal>.ProblemWritten;
        var (entry, reason) = ReadRequest(body);
        if (!await body.ValidateOrWriteProblemAsync(context)) return ApiResult<PolicyProposal>.ProblemWritten;
        var active = await GetActivePolicyAsync(context);
        if (entry.Id.Length == 0) entry = entry with { Id = AccessListEditor.CreateId(active, entry.Group) };
        var (edited, problem) = AccessListEditor.Add(active, entry);
        if (edited is null) return Refusal.Create(ApiError.ValidationFailed, problem!);
        return await ProposeAsync(context, edited, reason ?? $"Add the access entry {entry.Id}");
    }

    private async Task<ApiResult<PolicyProposal>> ProposeRemovalAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context, optional: true);
        if (body is null) return ApiResult<PolicyProposal>.ProblemWritten;
        var reason = ReadReason(body);
        if (!await body.ValidateOrWriteProblemAsync(context)) return ApiResult<PolicyProposal>.ProblemWritten;
        var id = NamedResourceHelper.GetResourceName(context);
        var active = await GetActivePolicyAsync(context);
        if (active.AccessRules.All(rule => rule.Entry.Id != id)) return Refusal.Create(ApiError.NotFound, "The access entry was not found.");
        var (edited, problem) = AccessListEditor.Remove(active, id);
        if (edited is null) return Refusal.Create(ApiError.PolicyCustomized, problem!);
        return await ProposeAsync(context, edited, reason ?? $"Remove the access entry {id}");
    }

    private Task<PolicyData> GetActivePolicyAsync(HttpContext context) =>
        policies.GetActivePolicyAsync(AuthenticatedCaller.FromContext(context).Actor.Tenant, context.RequestAborted);

    private async Task<ApiResult<PolicyProposal>> ProposeAsync(HttpContext context, PolicyData edited, string reason)
    {
        var outcome = await proposals.ProposePolicyAsync(NamedResourceHelper.GetAuthor(context), edited, reason, context.RequestAborted);
        if (outcome.Item is not { } proposal) return outcome.Refusal!;
        return proposal with { Data = null, Former = null };
    }
}
