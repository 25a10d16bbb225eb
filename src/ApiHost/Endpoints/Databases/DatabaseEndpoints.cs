using Cavra.Actors.ApiHost.Endpoints.Targets;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Targets;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Databases;

/// <summary>The SQL that creates a database's users.</summary>
/// <param name="Sql">The script, for an administrator of the database to review and run.</param>
internal sealed record DatabaseGrants(string Sql);

/// <summary>The endpoints for the databases in the inventory (docs/guides/databases.md).</summary>
internal static class DatabaseEndpoints
{
    private static readonly TargetRouteOptions Options = new("/api/v1/databases", "database", "DatabaseRequest")
    {
        BodyExample = """{"environment":"dev","url":"postgresql://db-1/shop","read_credential":"db-shop-read","groups":["dba"]}""",
        PutErrorCodes =
            [ApiError.VersionConflict, ApiError.DatabasesFull, ApiError.UnknownCredential, ApiError.CredentialScope, ApiError.JumpHostInvalid],
        DeleteRemark = "Only the inventory entry is deleted, not its data or credentials",
    };

    public static void MapDatabaseEndpoints(this IEndpointRouteBuilder routes)
    {
        var group = routes.GetOrCreateEndpoints<TargetEndpoints<InventoryDatabase>>().Map<TargetQuery<InventoryDatabase>>(routes, Options);
        group.MapGet("/{id}/grants", GetGrantsAsync).WithSummary("Get the SQL that creates a database's read and write users");
        group.MapPost("/{id}/check", CheckAsync)
            .WithSummary("Test the connection to a database. Starts a read-only run that logs in as both users, and warns if the read user can write")
            .WithRequestExample(TargetCheckRequest.Example)
            .WithStatus(201)
            .ProducesErrors(
                ApiError.PolicyDenied, ApiError.QuorumUnsatisfiable, ApiError.UnknownCredential, ApiError.CredentialScope, ApiError.DatabaseInvalid)
            .RequireAuthorization(AccessPolicies.Operator);
        routes.GetOrCreateEndpoints<SqlResultEndpoints>().Map(routes);
    }

    private static async Task<ApiResult<DatabaseGrants>> GetGrantsAsync(
        string id, ApiCaller caller, TargetFinder<InventoryDatabase> databases, CancellationToken token)
    {
        var found = await databases.FindAsync(caller.Actor, id, token);
        return ApiResults.From(found, database => new DatabaseGrants(DatabaseGrantWriter.WriteScript(database)));
    }

    private static Task<ApiResult<SessionView>> CheckAsync(
        string id, DatabaseCheck request, TargetEndpoints<InventoryDatabase> databases, HttpContext context) =>
        databases.StartCheckAsync(id, TargetCheck.ForDatabase, request.TicketId, context);
}
