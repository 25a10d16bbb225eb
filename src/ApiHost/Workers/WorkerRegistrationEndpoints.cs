using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.ApiHost.Workers;

/// <summary>Endpoints that a worker calls to register, send heartbeats, drain and unregister.</summary>
internal sealed class WorkerRegistrationEndpoints(WorkerGrainClientFactory clients, ApiSettings settings)
{
    private const int MaxItems = WorkerRequestValidator.MaxItems;
    private const int MaxNameLength = WorkerRequestValidator.MaxNameLength;
    private const int MaxConcurrency = WorkerRequestValidator.MaxConcurrency;
    private const int MaxHeldSessions = WorkerRequestValidator.MaxConcurrency;

    private static readonly DictionaryShape LabelShape = new(
        "Key-value pairs that describe the worker. Some keys have a special meaning. Set 'max_waiting' to the number of extra runs that can stay "
            + "assigned to the worker while they wait for a person, such as an approver. Set 'resumes' to 'true' if the worker resumes those "
            + "waiting runs after it restarts",
        new TextShape("", MaxNameLength, AllowEmpty: true),
        MaxItems,
        new TextShape("", MaxNameLength));

    private static readonly ListShape HeldSessionsShape = new(
        "The runs that are assigned to the worker. Each item has a 'session_id' (the run ID) and an 'assignment_id'. Set 'waits' to true in an "
            + "item if the run's command is queued because the worker has reached its concurrency limit",
        new ObjectShape(
            "",
            new("session_id", new IntegerShape("The run ID", 1, long.MaxValue), true),
            new("assignment_id", new TextShape("The assignment ID", MaxNameLength), true),
            new("waits", new BooleanShape("Whether the run's command is queued because the worker has reached its concurrency limit"))),
        0,
        MaxHeldSessions);

    /// <summary>Handles <c>POST /api/v1/agent/register</c>.</summary>
    public async Task RegisterWorkerAsync(HttpContext context)
    {
        var identity = WorkerConnectionIdentity.FromHttpContext(context);
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var (reported, workerId) = ReadRegistration(body);
        var registration = identity.ApplyToRegistration(reported);
        if (!await body.ValidateOrWriteProblemAsync(context) || !await identity.ValidateIdOrWriteProblemAsync(context, workerId)) return;
        var reply = identity.FindRegistrationRefusal(registration) is { } exceeded
            ? new WorkerReply(null, exceeded)
            : await GetWorkerPort(identity).RegisterWorkerAsync(registration);
        if (reply.Refusal is { } refusal)
        {
            await ProblemResponseWriter.WriteAsync(context, refusal);
            return;
        }

        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, json =>
        {
            json.WriteStartObject();
            json.WriteString("worker_id", identity.Worker.Value);
            json.WriteString("state", WireNames<WorkerState>.GetName(reply.View!.State));
            json.WriteNumber("heartbeat_interval_s", Math.Max(1, (int)settings.WorkerHeartbeatInterval.TotalSeconds));
            json.WriteNumber("offline_after_s", Math.Max(1, (int)settings.WorkerOfflineTimeout.TotalSeconds));
            json.WriteNumber("lease_ms", Math.Max(1, (long)settings.WorkerFailoverGrace.TotalMilliseconds));
            json.WriteString("channel", "/ws/agents/" + identity.Worker.Value);
            json.WriteEndObject();
        });
    }

    /// <summary>Handles <c>POST /api/v1/agent/heartbeat</c>.</summary>
    public async Task RecordHeartbeatAsync(HttpContext context)
    {
        var identity = WorkerConnectionIdentity.FromHttpContext(context);
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var (reported, workerId) = ReadHeartbeat(body);
        var heartbeat = reported with { WorkerId = identity.Worker.Value };
        if (!await body.ValidateOrWriteProblemAsync(context) || !await identity.ValidateIdOrWriteProblemAsync(context, workerId)) return;
        var reply = await GetWorkerPort(identity).RecordHeartbeatAsync(heartbeat);
        if (reply.State is null) await WriteNotRegisteredAsync(context);
        else await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, reply);
    }

    /// <summary>Reads a registration request and the optional worker ID in its body.</summary>
    public static (AgentRegistration Said, string? Worker) ReadRegistration(JsonBody body) => (
        new()
        {
            WorkerId = "",
            Capabilities = [.. body.ReadNameList("capabilities",
                "The features that the worker supports, such as 'shell'. Runbooks can require them",
                WorkerRequestValidator.MaxCapabilities, MaxNameLength, required: true) ?? []],
            NetworkSegment = body.ReadName("network_segment", "The name of the network segment that the worker is in", MaxNameLength, required: true) ?? "",
            Environments = [.. body.ReadEnumList<TargetEnvironment>(
                "environments", "The environments in which the worker can execute runs", 3, MaxNameLength, "each item", required: true)],
            MaxConcurrency = body.ReadInt32("max_concurrency", "Maximum number of concurrent runs (default: 1)", 1, MaxConcurrency) ?? 1,
            Version = body.ReadName("version", "The version of the worker software", MaxNameLength),
            Labels = ReadLabels(body),
            Sandbox = [.. body.ReadNameList("sandbox", "The sandbox profiles that the worker supports", MaxItems, MaxNameLength) ?? []],
        },
        ReadWorkerId(body));

    /// <summary>Reads a heartbeat request and the optional worker ID in its body.</summary>
    public static (AgentHeartbeat Said, string? Worker) ReadHeartbeat(JsonBody body) => (
        new()
        {
            WorkerId = "",
            State = body.OneOf<WorkerState>("state", "The worker's current state"),
            CurrentLoad = body.ReadInt32("current_load", "The number of runs that the worker is handling", 0, MaxConcurrency * 10, required: true) ?? 0,
            Sessions = ReadHeldSessions(body),
            SharedLogins = ReadSharedLogins(body),
        },
        ReadWorkerId(body));

    /// <summary>Handles <c>POST /api/v1/agent/{worker_id}/drain</c>.</summary>
    public Task DrainWorkerAsync(HttpContext context) =>
        UpdateRegisteredWorkerAsync(context, (worker, identity) => worker.DrainAsync(identity.Actor, "requested by the worker"));

    /// <summary>Handles <c>DELETE /api/v1/agent/{worker_id}</c>.</summary>
    public Task UnregisterWorkerAsync(HttpContext context) => UpdateRegisteredWorkerAsync(context, (worker, _) => worker.UnregisterAsync());

    public static Task WriteNotRegisteredAsync(HttpContext context) =>
        ProblemResponseWriter.WriteAsync(context, ApiError.WorkerNotRegistered, "Register first: POST /api/v1/agent/register.");

    private async Task UpdateRegisteredWorkerAsync(HttpContext context, Func<IAgentPort, WorkerConnectionIdentity, Task<WorkerReply>> update)
    {
        var identity = WorkerConnectionIdentity.FromHttpContext(context);
        if (!await identity.ValidateIdOrWriteProblemAsync(context, context.Request.RouteValues["worker_id"] as string)) return;
        var worker = GetWorkerPort(identity);
        if (await worker.GetWorkerViewAsync() is null)
        {
            await WriteNotRegisteredAsync(context);
            return;
        }

        var reply = await update(worker, identity);
        if (reply.Refusal is { } refusal) await ProblemResponseWriter.WriteAsync(context, refusal);
        else if (reply.View is { } view) await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, view);
        else context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private static string? ReadWorkerId(JsonBody body) =>
        body.ReadName("worker_id", "The worker's name. If you set it, it must match the name in the client certificate", MaxNameLength);

    private static ImmutableSortedDictionary<string, string> ReadLabels(JsonBody body)
    {
        var labels = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        if (body.ReadElement("labels", LabelShape) is not { } element)
            return labels.ToImmutable();
        foreach (var label in element.EnumerateObject())
        {
            if (label.Value.ValueKind != JsonValueKind.String || label.Name.Length > MaxNameLength || label.Value.GetString()!.Length > MaxNameLength)
                body.Fail("labels", $"each value must be a string of at most {MaxNameLength} characters");
            else
                labels[label.Name] = label.Value.GetString()!;
        }

        if (labels.Count > MaxItems) body.Fail("labels", $"must have at most {MaxItems} entries");
        return labels.ToImmutable();
    }

    private static ImmutableArray<HeldSession> ReadHeldSessions(JsonBody body)
    {
        if (body.ReadElement("sessions", HeldSessionsShape) is not { } items)
            return [];
        if (items.GetArrayLength() > MaxHeldSessions)
        {
            body.Fail("sessions", $"must have at most {MaxHeldSessions} items");
            return [];
        }

        var held = ImmutableArray.CreateBuilder<HeldSession>(items.GetArrayLength());
        foreach (var item in items.EnumerateArray())
        {
            if (
                item.ValueKind == JsonValueKind.Object
                && item.TryGetProperty("session_id", out var session)
                && session.ValueKind == JsonValueKind.Number
                && session.TryGetInt64(out var sessionId)
                && sessionId > 0
                && item.TryGetProperty("assignment_id", out var assignment)
                && assignment.ValueKind == JsonValueKind.String
                && assignment.GetString() is { Length: > 0 and <= MaxNameLength } assignmentId
            )
                held.Add(
                    new HeldSession(
                        new SessionId(sessionId),
                        new AssignmentId(assignmentId),
                        item.TryGetProperty("waits", out var waits) && waits.ValueKind == JsonValueKind.True
                    )
                );
            else
                body.Fail("sessions", "each item must be {session_id, assignment_id}");
        }

        return held.ToImmutable();
    }

    private static ImmutableArray<SharedLoginReport> ReadSharedLogins(JsonBody body)
    {
        var logins = body.ReadObjectList(
            "shared_logins", "The idle SSH logins that the worker wants to keep open for later commands of an investigation", ReadSharedLogin);
        if (logins.Length > SharedLoginReport.MaxPerWorker) body.Fail("shared_logins", $"must have at most {SharedLoginReport.MaxPerWorker} items");
        return logins;
    }

    private static SharedLoginReport ReadSharedLogin(JsonBody body) => new(
        body.ReadInt32("login_id", "A number that identifies the login on this worker", 1, int.MaxValue, required: true) ?? 0,
        body.ReadName("host", "The host's name in the inventory", InventoryHost.MaxNameLength, required: true) ?? "",
        body.ReadName("host_digest", "A hash of the SSH settings of the host and its jump hosts", MaxNameLength, required: true) ?? "",
        [.. body.ReadNameList("sharing_tokens", "The 'sharing_token' values from the leases of the keys that the login used",
            SharedLoginReport.MaxTokens, SharedLoginReport.MaxTokenLength, required: true) ?? []]);

    private IAgentPort GetWorkerPort(WorkerConnectionIdentity identity) => clients.CreateForWorker(identity).WorkerGrain;
}
