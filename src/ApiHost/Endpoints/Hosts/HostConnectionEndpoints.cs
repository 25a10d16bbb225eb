using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Endpoints.Targets;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Hosts;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Hosts;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Hosts;

/// <summary>The result of the latest run on a host.</summary>
/// <param name="Host">The host's name.</param>
/// <param name="Step">The step that failed on this host or, if none failed, the last step.</param>
internal sealed record HostResult(string Host, HostStep Step)
{
    /// <summary>Whether the step only previewed a change.</summary>
    public bool IsPreview => Step.IsGenerated;
}

/// <summary>The endpoints that fetch a host's keys, test the connection to it, and report its latest result.</summary>
internal sealed class HostConnectionEndpoints(
    IRegistryDirectory<InventoryHost> directory, IHostScanService scanner, CreateSessionHandler sessions, IHostHistoryReader history,
    EnvironmentAuthorizer scope, RunAuthorizer runs, IAuditLog audit, TimeProvider time)
{
    private const int MaxHosts = 100;

    private readonly TargetFinder<InventoryHost> _finder = new(HostFieldDefinitions.Schema, directory, scope);

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPost("/api/v1/hosts/{id}/scan", ScanHostKeysAsync, new RouteDoc("Fetch a host's SSH host keys. The keys are not saved")
        {
            ResponseType = typeof(HostKeyScan),
            ErrorCodes = [ApiError.HostScanFailed],
        }).RequireAuthorization(AccessPolicies.Admin);
        routes.MapPost("/api/v1/hosts/{id}/test", TestConnectionAsync, new RouteDoc(
            "Test the connection to a host. This starts a run in which a worker logs in, runs `id`, and checks sudo, undo and the lockout guard")
        {
            Status = 201,
            ResponseType = typeof(SessionView),
            Body = RequestBodyDoc.Empty,
            BodyExample = "{}",
            ErrorCodes = [ApiError.HostsInvalid, ApiError.TicketBusy, ApiError.PolicyDenied, ApiError.QuorumUnsatisfiable],
            SupportsIdempotencyKey = true,
        }).RequireAuthorization(AccessPolicies.TestHosts);
        routes.MapGet("/api/v1/host-results", ListLatestResultsAsync, new RouteDoc("Get the result of the latest run on each of the given hosts")
        {
            ResponseType = typeof(Page<HostResult>),
            QueryParameters = [new("host", $"A host name. Repeat this parameter for up to {MaxHosts} hosts",
                Schema: QueryParameterDoc.StringListSchema)],
        }).RequireAuthorization(AccessPolicies.Read);
    }

    private async Task ScanHostKeysAsync(HttpContext context)
    {
        if (!await new QueryParameterReader(context).ValidateOrWriteProblemAsync()
            || await _finder.FindOrWriteProblemAsync(context) is not { } host)
            return;
        // Record the attempt first, so that the server never makes a connection that is missing from the audit log.
        var entry = NamedResourceHelper.GetAuthor(context)
            .CreateAuditEntry(time.GetUtcNow(), "host.scan", host.Name, $"{host.Address} port {host.Port}");
        await audit.WriteEntryAsync(entry, context.RequestAborted);
        await NamedResourceHelper.WriteEditResultAsync(context, await scanner.ScanAsync(host, context.RequestAborted));
    }

    // The test is an ordinary run, so it uses the worker, network path and credential that a runbook would use, and policy applies to it.
    private async Task TestConnectionAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context, optional: true);
        if (body is null) return;
        var key = IdempotencyKeyReader.ReadFromRequest(context, body);
        if (!await body.ValidateOrWriteProblemAsync(context) || await _finder.FindOrWriteProblemAsync(context) is not { } host) return;
        var actor = AuthenticatedCaller.GetActorWithIpAddress(context);
        var request = new SessionStartRequest(new()
        {
            Actor = actor,
            TicketId = $"TEST-{host.Name}",
            EnvironmentProfile = EnvironmentProfileCatalog.GetAdHocProfile(host.Environment),
            Command = new AdHocCommand("id") { Hosts = [host.Name], Timeout = "1m", TestsHost = true },
        })
        { Origin = CreateSessionHandler.CreateOrigin(actor, $"Test the connection to {host.Name}") };
        await sessions.StartSessionAsync(context, request, key is null ? null : new(key, body.ComputeDigest(), $"POST {context.Request.Path}"));
    }

    private async Task ListLatestResultsAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var hosts = query.GetValues("host", MaxHosts);
        if (!await query.ValidateOrWriteProblemAsync()) return;
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        var latest = await history.GetLatestStepsAsync(actor.Tenant, hosts, context.RequestAborted);
        var steps = await runs.FilterAsync(actor, latest.ToImmutableArray(), s => s.Step.SessionId, context.RequestAborted);
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, new Page<HostResult>(
            [.. steps.Where(s => scope.CanRead(actor, s.Step.Environment)).Select(s => new HostResult(s.Host, s.Step))], null));
    }
}
