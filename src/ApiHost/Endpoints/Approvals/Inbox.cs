using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.ApiHost.Endpoints.Approvals;

/// <summary>
/// Handles <c>GET /api/v1/approvals</c>. Lists approvals by time until expiry and reports whether the caller may vote on each.
/// </summary>
internal sealed class Inbox(IApprovalReader reader, ISubjectDirectory directory, VoteAuthorizer votes, AccountLimits accounts, TimeProvider time)
{
    private const int MostHosts = 20;

    public void Map(IEndpointRouteBuilder routes) => routes
        .MapGroup("/api/v1/approvals")
        .RequireAuthorization(AccessPolicies.Read)
        .Get("", List, new RouteDoc("List approvals, sorted by expiration time")
        {
            Answer = typeof(Page<ApprovalItem>),
            Query =
            [
                new("state", "Filter by state (default: open)", Schema: Field.OneOf("open, decided, all")),
                new("session_id", "Filter by run ID", Schema: Field.Integer),
                new("steps", "Set to false to omit steps, commands and findings", Schema: Field.Boolean),
                new("all_hosts",
                    $"Set to false to list at most {MostHosts} hosts per step. The total is returned in host_count", Schema: Field.Boolean),
                .. Field.Page,
            ],
        });

    private async Task List(HttpContext context)
    {
        var query = new Query(context);
        var state = query.Text("state") ?? "open";
        if (state is not ("open" or "decided" or "all")) query.Fail<string>("state", "must be one of open, decided, all");
        var session = query.Number("session_id", null, 1, long.MaxValue) is { } id ? new SessionId(id) : (SessionId?)null;
        var (withSteps, allHosts) = (query.Flag("steps", true), query.Flag("all_hosts", true));
        var (limit, cursor) = (query.Limit, query.Cursor);
        if (!await query.IsGood()) return;
        var actor = Caller.Of(context).Actor;
        await Paging.Answer(context, async () =>
        {
            var page = await reader.List(actor.Tenant, new(state, session, withSteps), limit, cursor, context.RequestAborted);
            var items = await Task.WhenAll(page.Items.Select(i => ForCaller(i, actor)));
            return page with { Items = [.. items.Select(i => !withSteps ? i with { Steps = [], Commands = [] } : allHosts ? i : WithFirstHosts(i))] };
        });
    }

    /// <summary>
    /// Limits the hosts listed per step to keep the response small. Otherwise, every poll would return each host name twice (as a host and
    /// as a lock target), and repeated steps would return their commands once per repetition.
    /// </summary>
    private static ApprovalItem WithFirstHosts(ApprovalItem item) => Once(item) with
    {
        Steps =
        [
            .. item.Steps.Select(s =>
            {
                if (s.Hosts.IsDefaultOrEmpty || s.Hosts.Length <= MostHosts) return s;
                var locks = s.Hosts.Select(h => "host:" + h).ToHashSet(StringComparer.Ordinal);
                return s with
                {
                    Hosts = s.Hosts[..MostHosts],
                    Logins = s.Logins.IsDefault ? default : s.Logins[..MostHosts],
                    HostCount = s.Hosts.Length,
                    Targets = [.. s.Targets.Where(t => !locks.Contains(t))],
                };
            }),
        ],
    };

    private static ApprovalItem Once(ApprovalItem item)
    {
        if (item.Steps.IsEmpty || item.Steps.Length == item.StepNumbers.Length) return item;
        var shown = item.Steps.Select(s => s.StepNumber).ToHashSet();
        return item with
        {
            StepNumbers = [.. item.StepNumbers.Where(shown.Contains)],
            Commands = [.. item.Commands.Where((_, at) => shown.Contains(item.StepNumbers[at]))],
            StepCount = item.StepNumbers.Length,
        };
    }

    private async Task<ApprovalItem> ForCaller(ApprovalItem item, Actor actor)
    {
        var open = item.State.IsOpen();
        var reason = await votes.FindObstacleAsync(item, actor);
        return (accounts.Sees(actor, item.Environment) ? item : RestrictedViews.Of(item)) with
        {
            SecondsLeft = open && item.ExpiresAt is { } at ? Math.Max(0, (long)(at - time.GetUtcNow()).TotalSeconds) : 0,
            Eligible = reason is null,
            IneligibleReason = reason,
            RequesterProblem = open ? accounts.Problem(actor.Tenant, item.RequestedBy) : null,
            MayDecide = open ? Eligibility.MayDecide(item, directory.Subjects(actor.Tenant)) : [],
        };
    }
}
