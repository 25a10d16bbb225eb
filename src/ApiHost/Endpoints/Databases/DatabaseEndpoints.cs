using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Endpoints.Targets;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Databases;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Databases;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Databases;

/// <summary>The SQL that creates a database's users.</summary>
/// <param name="Sql">The script, for an administrator of the database to review and run.</param>
internal sealed record DatabaseGrants(string Sql);

/// <summary>The endpoints for the databases in the inventory (docs/guides/databases.md).</summary>
internal sealed class DatabaseEndpoints(
    IRegistryDirectory<InventoryDatabase> directory, DatabaseEditor editor, EnvironmentAuthorizer scope, CreateSessionHandler sessions,
    AccessMapProvider access)
{
    private static readonly TargetRouteOptions<InventoryDatabase> Routes = new("/api/v1/databases", "database", "DatabaseRequest")
    {
        BodyExample = """{"environment":"dev","url":"postgresql://db-1/shop","read_credential":"db-shop-read","groups":["dba"]}""",
        PutErrorCodes =
        [
            ApiError.VersionConflict, ApiError.DatabasesFull, ApiError.UnknownCredential, ApiError.CredentialScope, ApiError.JumpHostInvalid,
        ],
        DeleteRemark = "Only the inventory entry is deleted, not its data or credentials",
    };

    private readonly TargetEndpoints<InventoryDatabase> _targets = new(Routes, editor, directory, scope, access);

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = _targets.Map(routes);
        group.MapTypedGet("/{id}/grants", GetGrantsAsync, new RouteDoc("Get the SQL that creates a database's read and write users"));
        group.MapTypedPost("/{id}/check", StartCheckAsync, new RouteDoc(
            "Test the connection to a database. Starts a read-only run that logs in as both users, and warns if the read user can write")
        {
            Status = 201,
            Body = new("DatabaseCheck", static body => ReadTicket(body)),
            BodyExample = """{"ticket_id":"OPS-12"}""",
            ErrorCodes =
                [ApiError.PolicyDenied, ApiError.QuorumUnsatisfiable, ApiError.UnknownCredential, ApiError.CredentialScope, ApiError.DatabaseInvalid],
        }).RequireAuthorization(AccessPolicies.Operator);
    }

    private static string ReadTicket(JsonBody body) =>
        PlanRequestReader.ReadTicket(body, "The ticket to record the run under (default: DB-CHECK)") ?? "DB-CHECK";

    private async Task<ApiResult<DatabaseGrants>> GetGrantsAsync(HttpContext context) =>
        await _targets.Finder.FindOrWriteProblemAsync(context) is { } database
            ? new DatabaseGrants(DatabaseGrantWriter.WriteScript(database))
            : ApiResult<DatabaseGrants>.ProblemWritten;

    private async Task<ApiResult<SessionView>> StartCheckAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null)
            return ApiResult<SessionView>.ProblemWritten;
        var ticket = ReadTicket(body);
        if (!await body.ValidateOrWriteProblemAsync(context) || await _targets.Finder.FindOrWriteProblemAsync(context) is not { } database)
            return ApiResult<SessionView>.ProblemWritten;
        var request = new PlanRequest
        {
            Actor = AuthenticatedCaller.GetActorWithIpAddress(context),
            TicketId = ticket,
            EnvironmentProfile = EnvironmentProfileCatalog.GetAdHocProfile(database.Environment),
            Command = new AdHocCommand(PlannedDatabase.CheckCommand) { Database = database.Name },
        };
        var origin = CreateSessionHandler.CreateOrigin(request.Actor, $"Check the connection to the database {database.Name}");
        return await sessions.StartOrReplayAsync(context, new SessionStartRequest(request) { Origin = origin }, null);
    }
}
