using Cavra.Actors.Accounts;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.People;

/// <summary>
/// The endpoints that list users and their roles (docs/guides/identity-providers.md). The list includes configured users and users who were
/// active in the last 30 days.
/// </summary>
internal sealed class PeopleRoutes(ISubjectDirectory directory, ApiSettings settings, OwnSession own, IApprovalReader approvals)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.Get("/api/v1/people", List, new RouteDoc(
            "List users and their roles, sorted by name. Includes configured users and users who were active in the last 30 days")
        {
            Answer = typeof(Page<Person>),
            Query = [new("text", "Search names, roles and groups for this text"), .. Field.Page],
        }).RequireAuthorization(AccessPolicies.Read);
        routes.Get("/api/v1/executions/{id}/people", OfRun, new RouteDoc(
            "List the actions that each user can take on a run, and the permissions they are missing")
        {
            Answer = typeof(RunPeople),
        }).RequireAuthorization(AccessPolicies.Read);
    }

    private async Task List(HttpContext context)
    {
        var query = new Query(context);
        var (text, limit, cursor) = (query.Text("text"), query.Limit, query.Cursor);
        if (!await query.IsGood()) return;
        var found = People(context).Where(p => text is null
            || p.Roles.Append(p.Name).Any(t => t.Contains(text, StringComparison.OrdinalIgnoreCase))).Select(PersonOf);
        await Paging.Answer(context, () => Task.FromResult(Paging.Cut(found, p => p.Name, limit, cursor)));
    }

    private async Task OfRun(HttpContext context)
    {
        if (!await new Query(context).IsGood() || await own.View(context) is not { } view) return;
        var open = view.Approvals.LastOrDefault(a => a.State.IsOpen());
        var tasks = open is null ? [] : await approvals.OfSession(view.TenantId, view.SessionId, context.RequestAborted);
        var suppliers = tasks.FirstOrDefault(task => task.ApprovalId == open?.ApprovalId)?.ValuesSuppliedBy ?? [];
        var ask = open is null ? null : new OpenApproval(open, view.RequestedBy, Owner(context, view.RequestedBy), suppliers);
        var people = People(context).OrderBy(p => p.Name, StringComparer.Ordinal).Take(RunPeople.Most).Select(p => OnRun(p, view.TenantId, ask));
        await Answer.Json(context, StatusCodes.Status200OK, new RunPeople([.. people]));
    }

    private string? Owner(HttpContext context, string requester) =>
        directory.Subjects(Caller.Of(context).Actor.Tenant).FirstOrDefault(s => s.Name == requester)?.Owner;

    private IEnumerable<Subject> People(HttpContext context) => directory.Subjects(Caller.Of(context).Actor.Tenant)
        .Where(s => s.Owner is null && !s.Name.StartsWith(ServiceAccount.SubjectPrefix, StringComparison.Ordinal));

    private Person PersonOf(Subject subject)
    {
        var granted = settings.Claims.Granted;
        return new()
        {
            Name = subject.Name,
            Groups = [.. subject.Roles.Except(Roles.All).Order(StringComparer.Ordinal)],
            Roles =
            [
                .. Roles.All.Where(subject.Roles.Contains).Select(role => new PersonRole(
                    role, granted is null ? [] : [.. subject.Roles.Where(g => granted.GetValueOrDefault(g, []).Contains(role))])),
            ],
        };
    }

    private static RunPerson OnRun(Subject subject, TenantId tenant, OpenApproval? open)
    {
        var maySteer = subject.Roles.Contains(Roles.Operator);
        var obstacle = open is null
            ? null
            : Eligibility.Obstacle(open, new Actor { Subject = subject.Name, Tenant = tenant, Roles = subject.Roles, Owner = subject.Owner });
        return new()
        {
            Name = subject.Name,
            MaySteer = maySteer,
            MayDecide = open is null ? null : obstacle is null,
            Lacks =
            [
                .. maySteer ? [] : new[] { "to control the run: the operator role" },
                .. obstacle is null ? [] : new[] { "to decide: " + Words(obstacle, open!, subject.Name) },
            ],
        };
    }

    private static string Words(string obstacle, OpenApproval open, string person) => obstacle switch
    {
        _ when obstacle == ApiError.Forbidden => "the approver role",
        _ when obstacle == ApiError.SelfApproval && Eligibility.HasSuppliedValue(open, person) =>
            "a different person, because the step depends on this person's answer",
        _ when obstacle == ApiError.SelfApproval => "a different person (requesters cannot approve their own runs)",
        _ when obstacle == ApiError.AlreadyVoted => "nothing (already voted)",
        _ => $"one of the required roles or groups: {open.Quorum}",
    };

    /// <summary>Adapts a session's open approval to <see cref="IApproval"/>, so that the vote eligibility rules can evaluate it.</summary>
    private sealed record OpenApproval(ApprovalView View, string RequestedBy, string? RequestedByOwner, ImmutableArray<string> ValuesSuppliedBy)
        : IApproval
    {
        public ApprovalState State => View.State;

        public string Quorum => View.Quorum;

        public ImmutableArray<ApprovalVote> Votes => View.Votes;
    }
}

/// <summary>All known users and the actions that each can take on the run, sorted by name.</summary>
internal sealed record RunPeople(ImmutableArray<RunPerson> Items)
{
    /// <summary>The maximum number of users in a response.</summary>
    public const int Most = 1000;
}
