using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Endpoints.Targets;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Clouds;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Clouds;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Clouds;

/// <summary>The endpoints for the clouds in the inventory (docs/guides/clouds.md).</summary>
internal sealed class CloudEndpoints(
    IRegistryDirectory<InventoryCloud> directory, CloudEditor editor, EnvironmentAuthorizer scope, CreateSessionHandler sessions,
    AccessMapProvider access)
{
    private const string UntestedLoginCommand = "echo 'The login was not tested, because this cloud has no check command.'";

    private static readonly TargetRouteOptions<InventoryCloud> Routes = new("/api/v1/clouds", "cloud", "CloudRequest")
    {
        BodyExample = """{"environment":"dev","provider":"aws","write_role":"arn:aws:iam::111122223333:role/cavra-write"}""",
        PutErrorCodes =
            [ApiError.VersionConflict, ApiError.CloudsFull, ApiError.UnknownCredential, ApiError.CredentialScope],
        DeleteRemark = "Only the inventory entry is deleted, not the account or its credentials",
    };

    private readonly TargetEndpoints<InventoryCloud> _targets = new(Routes, editor, directory, scope, access);

    public void Map(IEndpointRouteBuilder routes) => _targets.Map(routes).MapTypedPost("/{id}/check", StartCheckAsync, new RouteDoc(
        "Test a cloud. Starts a run that looks for its programs on a worker, and runs its check command with each login")
    {
        Status = 201,
        Body = new("CloudCheck", static body => ReadTicket(body)),
        BodyExample = """{"ticket_id":"OPS-12"}""",
        ErrorCodes =
            [ApiError.PolicyDenied, ApiError.QuorumUnsatisfiable, ApiError.UnknownCredential, ApiError.CredentialScope, ApiError.TargetInvalid],
    }).RequireAuthorization(AccessPolicies.Admin);

    private static string? ReadTicket(JsonBody body) =>
        PlanRequestReader.ReadTicket(body, "The ticket to record the run under (default: CHECK- and the cloud's name)");

    private static AdHocCommand CreateCheck(InventoryCloud cloud)
    {
        // Without a check command, any proven read lets the worker look for the programs and parse the credential.
        var read = new AdHocCommand(cloud.CheckCommand ?? UntestedLoginCommand)
        {
            Target = new TargetReference(InventoryCloud.KindName, cloud.Name).ToString(),
        };
        var checksReadLogin = cloud.CheckCommand is not null && (cloud.ReadCredential ?? cloud.ReadRole) is not null;
        return read with { Login = TargetLogins.Check, Then = checksReadLogin ? [read with { Login = TargetLogins.Read }] : [] };
    }

    private async Task<ApiResult<SessionView>> StartCheckAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null)
            return ApiResult<SessionView>.ProblemWritten;
        var ticket = ReadTicket(body);
        if (!await body.ValidateOrWriteProblemAsync(context) || await _targets.Finder.FindOrWriteProblemAsync(context) is not { } cloud)
            return ApiResult<SessionView>.ProblemWritten;

        var request = new PlanRequest
        {
            Actor = AuthenticatedCaller.GetActorWithIpAddress(context),
            TicketId = ticket ?? $"CHECK-{cloud.Name}",
            EnvironmentProfile = EnvironmentProfileCatalog.GetAdHocProfile(cloud.Environment),
            Command = CreateCheck(cloud),
            ApproveOnce = true,
        };
        var subject = cloud.CheckCommand is null ? "programs, but not the logins," : "programs and logins";
        var origin = CreateSessionHandler.CreateOrigin(request.Actor, $"Check the {subject} of the cloud {cloud.Name}");
        return await sessions.StartOrReplayAsync(context, new SessionStartRequest(request) { Origin = origin }, null);
    }
}
