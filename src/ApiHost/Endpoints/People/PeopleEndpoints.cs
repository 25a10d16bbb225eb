using System.ComponentModel;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.People;
using Cavra.Actors.Queries;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.ApiHost.Endpoints.People;

internal sealed record PeopleQuery : PageQuery
{
    [Description("Search names, roles and groups for this text")]
    public string? Text { get; init; }
}

/// <summary>
/// The endpoints that list users and their roles (docs/guides/sign-in.md). The list includes configured users and users who were
/// active in the last 30 days.
/// </summary>
internal sealed class PeopleEndpoints(
    ISubjectDirectory directory, ApiSettings settings, RequestSessionResolver sessions, RunPeopleLister runPeople, IPersonNames names)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1").RequireAuthorization(AccessPolicies.Read);
        group.MapGet("/people", List)
            .WithSummary("List users and their roles, sorted by name. Includes configured users and users who were active in the last 30 days");
        group.MapGet("/people/names", ListNames).WithSummary("List the display names of subjects").WithQuery<NoQuery>();
        group.MapGet("/executions/{id}/people", ListForRunAsync)
            .WithSummary("List the actions that each user can take on a run, and any permissions that the user lacks")
            .WithQuery<NoQuery>();
    }

    private ApiResult<Page<Person>> List(Query<PeopleQuery> query, ApiCaller caller)
    {
        var text = query.Value.Text;
        var known = names.GetNames(caller.Tenant);
        var people = directory.GetSubjects(caller.Tenant)
            .Where(RunPeopleLister.IsPerson)
            .Where(p => HasText(p.Name) || HasText(known.GetValueOrDefault(p.Name)) || p.Roles.Any(HasText))
            .Select(p => ToPerson(p) with { DisplayName = known.GetValueOrDefault(p.Name) });
        return PaginationHelper.ToPage(people, p => p.Name, query.Value);

        bool HasText(string? value) => text is null || value?.Contains(text, StringComparison.OrdinalIgnoreCase) == true;
    }

    private ApiResult<PersonNameList> ListNames(ApiCaller caller) => PersonNameList.FromNames(names.GetNames(caller.Tenant));

    private async Task<ApiResult<RunPeople>> ListForRunAsync(HttpContext context, CancellationToken token)
    {
        var found = await sessions.FindViewAsync(context);
        if (found.Body is not { } run) return found.Refusal!;
        return await runPeople.ListAsync(run, token);
    }

    private Person ToPerson(Subject subject)
    {
        var rolesByGroup = settings.Claims.RolesByGroup;
        return new()
        {
            Name = subject.Name,
            Groups = [.. subject.Roles.Except(Roles.All).Order(StringComparer.Ordinal)],
            Roles =
            [
                .. Roles.All.Where(subject.Roles.Contains).Select(role => new PersonRole(
                    role, rolesByGroup is null ? [] : [.. subject.Roles.Where(g => rolesByGroup.GetValueOrDefault(g, []).Contains(role))])),
            ],
        };
    }
}
