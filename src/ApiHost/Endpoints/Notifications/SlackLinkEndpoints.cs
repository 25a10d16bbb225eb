using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Notifications;

namespace Cavra.Actors.ApiHost.Endpoints.Notifications;

/// <summary>Handles <c>/api/v1/slack-link</c>, the caller's link to a Slack account.</summary>
internal sealed class SlackLinkEndpoints(SlackLinkService links)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/slack-link").RequireAuthorization(AccessPolicies.HumanApprover);
        group.MapGet("", GetAsync).WithSummary("Get your link to a Slack account").WithQuery<NoQuery>();
        group.MapPost("", CreateCodeAsync).WithSummary("Create a code that links your Slack account").AcceptsEmptyBody();
        group.MapDelete("", RemoveAsync).WithSummary("Remove your link to a Slack account");
    }

    private async Task<ApiResult<SlackLinkView>> GetAsync(ApiCaller caller) => await links.GetAsync(caller.Actor);

    private async Task<ApiResult<SlackLinkCode>> CreateCodeAsync(ApiCaller caller) => await links.CreateCodeAsync(caller.Actor);

    private async Task<ApiResult<SlackLinkView>> RemoveAsync(ApiCaller caller) => await links.RemoveAsync(caller.Actor);
}
