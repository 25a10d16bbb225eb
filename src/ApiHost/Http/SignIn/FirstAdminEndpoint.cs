using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.UserAccounts.Data;
using Cavra.Actors.UserAccounts.Enrollment;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http.SignIn;

/// <summary>Answers the server program's <c>invite-admins</c> command. It is not part of the public API.</summary>
internal sealed class FirstAdminEndpoint(RootKey rootKey, DeniedRequestAuditor denials)
{
    public const string Path = "/auth/first-admins";

    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapApiGroup().MapPost(Path, InviteAsync).WithGuard(CheckRootKey).AllowAnonymous().ExcludeFromDescription();

    private Refusal? CheckRootKey(HttpContext context)
    {
        if (rootKey.IsPresentedBy(context.Request)) return null;
        denials.RecordUnauthenticated(context);
        return Refusal.Create(ApiError.Unauthorized, "Only root on this server can invite the first admins.");
    }

    private static async Task<ApiResult<FirstAdminLink[]>> InviteAsync(FirstAdminRequest request, FirstAdminService service, HttpContext context)
    {
        var names = request.Names.Select(name => name.ToLowerInvariant()).ToList();
        var result = await service.InviteAsync(names, request.SinglePerson, request.TeamOfTwo, context.RequestAborted);
        if (result.Item is not { } links) return result.Refusal!;
        context.Response.Headers.CacheControl = "no-store";
        return names.Zip(links, (name, link) => new FirstAdminLink(name, link.Url)).ToArray();
    }
}

internal sealed record FirstAdminRequest : IApiRequest
{
    [Required, NameList(100, UserAccount.MaxNameLength)]
    public ImmutableArray<string> Names { get; init; } = [];

    public bool SinglePerson { get; init; }

    public bool TeamOfTwo { get; init; }
}

internal sealed record FirstAdminLink(string Name, string Url);
