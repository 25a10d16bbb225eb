using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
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
    private const string ReasonSchema = "UserReason";
    private const string ReasonExample = """{"reason":"HR-204"}""";

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapTypedGet("/api/v1/users", ListUsersAsync, new RouteDoc("List the users who have built-in accounts"))
            .RequireAuthorization(AccessPolicies.AdminOrAuditor);
        var group = routes.MapGroup("/api/v1/users").RequireAuthorization(AccessPolicies.HumanAdmin);
        MapChange(group, UserAction.Invite, "Add a user, or propose it", "NewUser", """{"name":"carol@example.com","roles":["approver"]}""");
        MapChange(group, UserAction.Edit, "Change a user's roles and groups, or propose it", "UserEdit", """{"add_groups":["dba"]}""");
        group.MapTypedGet("/{id}/removal", PreviewRemovalAsync, new RouteDoc("List the schedules that disabling a user would stop"));
        MapChange(group, UserAction.Disable, "Disable a user, and end their requests, tokens, streams and grants");
        MapChange(group, UserAction.Enable, "Enable a disabled user, or propose it");
        MapChange(group, UserAction.Reset, "Replace a user's sign-in with a new invitation, or propose it");
        MapChange(group, UserAction.Confirm, "Confirm that a user is not the admin who invited them, or propose it");
        MapChange(group, UserAction.Link, "Propose linking a user to their identity at the provider", "UserLink", """{"provider_subject":"00u1a2b3"}""");
        group.MapTypedPost("/{id}/invitation", IssueInvitationAsync, new RouteDoc("Get a user's invitation link, once, as the admin in invited_by")
        {
            ErrorCodes = [ApiError.UserConflict],
        });
        routes.MapTypedPost("/api/v1/user-recoveries", RecoverAsync, new RouteDoc("Reset and enable a user, with the key that only root on the server can read")
        {
            Body = new("UserRecoveryRequest", static body => UserRequestReader.ReadRecovery(body)),
            BodyExample = """{"name":"bob@example.com","reason":"lost phone"}""",
            ErrorCodes = [ApiError.Unauthorized, ApiError.NotFound, ApiError.UserConflict, ApiError.UsersExternal],
        }).AllowAnonymous();
    }

    private static ApiResult<InvitationAnswer> ToAnswer(HttpContext context, string name, EditResult<InvitationLink> issued)
    {
        if (issued.Item is not { } link) return issued.Refusal!;
        context.Response.Headers.CacheControl = "no-store";
        return new InvitationAnswer(name, link.Url, link.ExpiresAt);
    }

    private void MapChange(RouteGroupBuilder group, UserAction action, string summary, string schema = ReasonSchema, string example = ReasonExample)
    {
        var pattern = action == UserAction.Invite ? "" : "/{id}/" + action.ToWireName();
        group.MapTypedPost(pattern, context => ChangeAsync(context, action), new RouteDoc(summary)
        {
            Body = new(schema, body => UserRequestReader.ReadChange(body, action, "")),
            BodyExample = example,
            ErrorCodes = [ApiError.UserConflict, ApiError.UsersExternal, ApiError.TooManyProposals],
        });
    }

    private async Task<ApiResult<UserList>> ListUsersAsync(HttpContext context)
    {
        if (!await new QueryParameterReader(context).ValidateOrWriteProblemAsync()) return ApiResult<UserList>.ProblemWritten;
        if (provider is null) return new UserList([], IsEnabled: false, null);
        await users.RefreshAsync(context.RequestAborted);
        var tenant = AuthenticatedCaller.FromContext(context).Actor.Tenant;
        var items = users.GetItems(tenant).Values;
        var credentials = ActivatorUtilities.CreateInstance<UserCredentialReader>(context.RequestServices);
        return new UserList([.. items.OrderBy(user => user.Name, StringComparer.Ordinal)], IsEnabled: true, provider.Issuer)
        {
            WithPassword = [.. await credentials.ListWithPasswordAsync(tenant.Value, context.RequestAborted)],
            ExpiredInvitations = [.. await credentials.ListExpiredInvitationsAsync(tenant.Value, context.RequestAborted)],
        };
    }

    private async Task<ApiResult<UserChangeOutcome>> ChangeAsync(HttpContext context, UserAction action)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context, optional: true);
        if (body is null) return ApiResult<UserChangeOutcome>.ProblemWritten;
        var change = UserRequestReader.ReadChange(body, action, UserRequestReader.GetName(context));
        if (!await body.ValidateOrWriteProblemAsync(context)) return ApiResult<UserChangeOutcome>.ProblemWritten;
        if (provider is null) return action == UserAction.Invite ? UserProposalService.UsersExternalRefusal : UserChangePlanner.NotFound;
        var editor = context.RequestServices.GetRequiredService<UserEditor>();
        var outcome = await editor.ChangeAsync(NamedResourceHelper.GetAuthor(context), change, context.RequestAborted);
        if (outcome.Item is not { } done) return outcome.Refusal!;
        if (action != UserAction.Disable) return done;
        var tenant = AuthenticatedCaller.FromContext(context).Actor.Tenant;
        return done with { BlockedSchedules = await blocks.ListAsync(tenant, leaving: null, context.RequestAborted) };
    }

    private async Task<ApiResult<UserRemovalPreview>> PreviewRemovalAsync(HttpContext context)
    {
        if (!await new QueryParameterReader(context).ValidateOrWriteProblemAsync()) return ApiResult<UserRemovalPreview>.ProblemWritten;
        var tenant = AuthenticatedCaller.FromContext(context).Actor.Tenant;
        await users.RefreshAsync(context.RequestAborted);
        if (users.Find(tenant, UserRequestReader.GetName(context)) is not { } user) return UserChangePlanner.NotFound;
        return new UserRemovalPreview(await blocks.ListAsync(tenant, user.Name, context.RequestAborted));
    }

    private async Task<ApiResult<InvitationAnswer>> IssueInvitationAsync(HttpContext context)
    {
        var name = UserRequestReader.GetName(context);
        if (provider is null || !UserAccount.IsValidName(name)) return UserChangePlanner.NotFound;
        var issuer = context.RequestServices.GetRequiredService<InvitationIssuer>();
        return ToAnswer(context, name, await issuer.IssueAsync(NamedResourceHelper.GetAuthor(context), name, context.RequestAborted));
    }

    private async Task<ApiResult<InvitationAnswer>> RecoverAsync(HttpContext context)
    {
        if (!rootKey.IsPresentedBy(context.Request))
        {
            denials.RecordUnauthenticated(context);
            return Refusal.Create(ApiError.Unauthorized, "Only root on the server can recover a user.");
        }

        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return ApiResult<InvitationAnswer>.ProblemWritten;
        var request = UserRequestReader.ReadRecovery(body);
        if (!await body.ValidateOrWriteProblemAsync(context)) return ApiResult<InvitationAnswer>.ProblemWritten;
        if (provider is null) return UserProposalService.UsersExternalRefusal;
        var issued = await context.RequestServices.GetRequiredService<UserRecoveryService>().RecoverAsync(
            request, AuthenticatedCaller.GetClientIpAddress(context), RequestTrace.GetOrCreate(context).TraceId, context.RequestAborted);
        return ToAnswer(context, request.Name, issued);
    }
}
