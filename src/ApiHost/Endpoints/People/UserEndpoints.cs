using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.People;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Schedules;
using Cavra.Actors.Registries;
using Cavra.Actors.Schedules;
using Cavra.Actors.Subjects;
using Cavra.Actors.UserAccounts.Data;
using Cavra.Actors.UserAccounts.Enrollment;
using Cavra.Actors.UserAccounts.Management;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.People;

/// <summary>The tenant's built-in users.</summary>
/// <param name="Items">The users, sorted by name.</param>
/// <param name="IsEnabled">Whether this server has built-in accounts.</param>
/// <param name="ProviderIssuer">The identity provider that runs beside them, or null. A user with another value has yet to be linked.</param>
internal sealed record UserList(ImmutableArray<BuiltInUser> Items, bool IsEnabled, string? ProviderIssuer)
{
    /// <summary>The users who have a password. The others can sign in only with a passkey, which is bound to the server's name.</summary>
    public ImmutableArray<string> WithPassword { get; init; } = [];

    /// <summary>The invited users whose link has expired.</summary>
    public ImmutableArray<string> ExpiredInvitations { get; init; } = [];
}

/// <summary>A single-use link with which a person chooses how to sign in.</summary>
/// <param name="Name">The user's name.</param>
/// <param name="Url">The secret link. It is not stored.</param>
/// <param name="ExpiresAt">When the link expires.</param>
internal sealed record InvitationAnswer(string Name, string Url, DateTimeOffset ExpiresAt)
{
    public override string ToString() => Name;
}

/// <summary>What disabling a user would do to automation.</summary>
/// <param name="Schedules">The schedules that would stop.</param>
internal sealed record UserRemovalPreview(ImmutableArray<ScheduleBlock> Schedules);

/// <summary>Lists and changes built-in users.</summary>
/// <param name="provider">Null without built-in accounts.</param>
internal sealed class UserEndpoints(
    IRegistryDirectory<BuiltInUser> users, RootKey rootKey, DeniedRequestAuditor denials, ScheduleBlockFinder blocks,
    ExternalProvider? provider = null)
{
    private const string ReasonExample = """{"reason":"HR-204"}""";

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/api/v1/users", ListAsync)
            .WithSummary("List the users who have built-in accounts")
            .RequireAuthorization(AccessPolicies.AdminOrAuditor)
            .WithQuery<NoQuery>();
        var group = routes.MapGroup("/api/v1/users").RequireAuthorization(AccessPolicies.HumanAdmin);
        MapChange<NewUser>(group, UserAction.Invite, "Add a user, or propose it", """{"name":"carol@example.com","roles":["approver"]}""");
        MapChange<UserEdit>(group, UserAction.Edit, "Change a user's roles and groups, or propose it", """{"add_groups":["dba"]}""");
        MapChange<UserReason>(group, UserAction.Disable, "Disable a user, and end their requests, tokens, streams and grants");
        MapChange<UserReason>(group, UserAction.Enable, "Enable a disabled user, or propose it");
        MapChange<UserReason>(group, UserAction.Reset, "Replace a user's sign-in with a new invitation, or propose it");
        MapChange<UserReason>(group, UserAction.Confirm, "Confirm that a user is not the admin who invited them, or propose it");
        MapChange<UserLink>(group, UserAction.Link, "Propose linking a user to their identity at the provider", """{"provider_subject":"00u1a2b3"}""");
        group.MapGet("/{id}/removal", PreviewRemovalAsync).WithSummary("List the schedules that disabling a user would stop").WithQuery<NoQuery>();
        group.MapPost("/{id}/invitation", IssueInvitationAsync)
            .WithSummary("Get a user's invitation link, once, as the admin in invited_by")
            .ProducesErrors(ApiError.UserConflict);
        routes.MapPost("/api/v1/user-recoveries", RecoverAsync)
            .WithSummary("Reset and enable a user, with the key that only root on the server can read")
            .WithRequestExample("""{"name":"bob@example.com","reason":"lost phone"}""")
            .ProducesErrors(ApiError.Unauthorized, ApiError.NotFound, ApiError.UserConflict, ApiError.UsersExternal)
            .AllowAnonymous()
            .WithGuard(CheckRootKey);
    }

    private static ApiResult<InvitationAnswer> ToAnswer(HttpContext context, string name, EditResult<InvitationLink> issued)
    {
        if (issued.Item is not { } link) return issued.Refusal!;
        context.Response.Headers.CacheControl = "no-store";
        return new InvitationAnswer(name, link.Url, link.ExpiresAt);
    }

    private void MapChange<TRequest>(RouteGroupBuilder group, UserAction action, string summary, string example = ReasonExample)
        where TRequest : UserReason
    {
        var pattern = action == UserAction.Invite ? "" : "/{id}/" + action.ToWireName();
        group.MapPost(pattern, (TRequest request, ApiCaller caller, HttpContext context) => ChangeAsync(action, request, caller, context))
            .WithSummary(summary)
            .WithRequestExample(example)
            .AllowEmptyBody()
            .ProducesErrors(ApiError.UserConflict, ApiError.UsersExternal, ApiError.TooManyProposals);
    }

    private Refusal? CheckRootKey(HttpContext context)
    {
        if (rootKey.IsPresentedBy(context.Request)) return null;
        denials.RecordUnauthenticated(context);
        return Refusal.Create(ApiError.Unauthorized, "Only root on the server can recover a user.");
    }

    private async Task<ApiResult<UserList>> ListAsync(ApiCaller caller, HttpContext context, CancellationToken token)
    {
        if (provider is null) return new UserList([], IsEnabled: false, null);
        await users.RefreshAsync(token);
        var items = users.GetItems(caller.Tenant).Values;
        var credentials = ActivatorUtilities.CreateInstance<UserCredentialReader>(context.RequestServices);
        return new UserList([.. items.OrderBy(user => user.Name, StringComparer.Ordinal)], IsEnabled: true, provider.Issuer)
        {
            WithPassword = [.. await credentials.ListWithPasswordAsync(caller.Tenant.Value, token)],
            ExpiredInvitations = [.. await credentials.ListExpiredInvitationsAsync(caller.Tenant.Value, token)],
        };
    }

    private async Task<ApiResult<UserChangeOutcome>> ChangeAsync(UserAction action, UserReason request, ApiCaller caller, HttpContext context)
    {
        if (provider is null) return action == UserAction.Invite ? UserProposalService.UsersExternalRefusal : UserChangePlanner.NotFound;
        var change = request.ApplyTo(new(action, NamedResourceHelper.GetResourceName(context).ToLowerInvariant()));
        var editor = context.RequestServices.GetRequiredService<UserEditor>();
        var outcome = await editor.ChangeAsync(caller.ToAuthor(), change, context.RequestAborted);
        if (outcome.Item is not { } done) return outcome.Refusal!;
        if (action != UserAction.Disable) return done;
        return done with { BlockedSchedules = await blocks.ListAsync(caller.Tenant, leaving: null, context.RequestAborted) };
    }

    private async Task<ApiResult<UserRemovalPreview>> PreviewRemovalAsync(string id, ApiCaller caller, CancellationToken token)
    {
        await users.RefreshAsync(token);
        if (users.Find(caller.Tenant, id.ToLowerInvariant()) is not { } user) return UserChangePlanner.NotFound;
        return new UserRemovalPreview(await blocks.ListAsync(caller.Tenant, user.Name, token));
    }

    private async Task<ApiResult<InvitationAnswer>> IssueInvitationAsync(string id, ApiCaller caller, HttpContext context)
    {
        var name = id.ToLowerInvariant();
        if (provider is null || !UserAccount.IsValidName(name)) return UserChangePlanner.NotFound;
        var issuer = context.RequestServices.GetRequiredService<InvitationIssuer>();
        return ToAnswer(context, name, await issuer.IssueAsync(caller.ToAuthor(), name, context.RequestAborted));
    }

    private async Task<ApiResult<InvitationAnswer>> RecoverAsync(UserRecoveryRequest request, HttpContext context)
    {
        if (provider is null) return UserProposalService.UsersExternalRefusal;
        var recovery = request.ToRecovery();
        var issued = await context.RequestServices.GetRequiredService<UserRecoveryService>().RecoverAsync(
            recovery, AuthenticatedCaller.GetClientIpAddress(context), RequestTrace.GetOrCreate(context).TraceId, context.RequestAborted);
        return ToAnswer(context, recovery.Name, issued);
    }
}
