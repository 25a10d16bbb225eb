using Cavra.Actors.Accounts;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Application.SinglePerson;
using Cavra.Actors.Policy.Rules;

namespace Cavra.Actors.ApiHost.Endpoints.Accounts;

/// <summary>Handles <c>GET /api/v1/me</c>.</summary>
internal sealed class CallerEndpoints(
    IAccountStore accounts, PolicyDataProvider policy, SinglePersonMode singlePerson, DeciderDirectory deciders, ApiSettings settings)
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/api/v1/me", GetAsync)
        .WithSummary("Get the authenticated user or service account. For a service account, the response includes its permissions")
        .RequireAuthorization(AccessPolicies.Read)
        .WithQuery<NoQuery>();

    private async Task<ApiResult<MeAnswer>> GetAsync(HttpContext context, CancellationToken token)
    {
        var caller = AuthenticatedCaller.FromContext(context);
        var actor = caller.Actor;
        var account = ServiceAccount.GetAccountName(actor) is { } name
            ? (await accounts.LoadRegistryAsync(actor.Tenant, token)).Items.GetValueOrDefault(name)
            : null;
        return new MeAnswer
        {
            TicketUrl = settings.TicketUrl,
            AllowsStandingApprovals = policy.GetForTenant(actor.Tenant).Settings.AllowsStandingApprovals,
            SinglePerson = await singlePerson.IsActiveAsync(actor.Tenant),
            ProposalProblem = await deciders.DescribeMissingAdminAsync(actor.Tenant, actor.Person),
            Subject = actor.Subject,
            Tenant = actor.Tenant.Value,
            Roles = actor.Roles,
            Source = actor.Source,
            Owner = actor.Owner,
            ExpiresAt = caller.TokenExpiresAt,
            Account = account,
        };
    }
}
