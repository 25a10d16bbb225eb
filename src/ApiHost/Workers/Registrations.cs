using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.ApiHost.Workers;

/// <summary>Endpoints that a worker calls to register, send heartbeats, drain and unregister.</summary>
internal sealed class Registrations(AgentClients clients, ApiSettings settings)
{
    private const int MaxItems = WorkerRequests.MaxItems;
    private const int MaxName = WorkerRequests.MaxName;
    private const int MaxConcurrency = WorkerRequests.MaxConcurrency;
    private const int MaxHeld = WorkerRequests.MaxConcurrency;

    private static readonly TableShape LabelShape = new(
        "Free-form labels. 'max_waiting' is the number of additional runs that the worker can hold while they wait for a person. Setting 'resumes' to "
            + "true means that the worker resumes those runs after a restart",
        new TextShape("", MaxName, AllowEmpty: true),
        MaxItems,
        new TextShape("", MaxName));

    private static readonly ListShape HeldShape = new(
        "The runs that are assigned to the worker. 'waits' is true if a run's command is queued because the worker has reached 'max_concurrency'",
        new MapShape(
            "",
            new("session_id", new IntegerShape("The run ID", 1, long.MaxValue), true),
            new("assignment_id", new TextShape("The assignment ID", MaxName), true),
            new("waits", new BooleanShape("Whether the run's command is waiting for another command to finish"))),
        0,
        MaxHeld);

    /// <summary>Handles <c>POST /api/v1/agent/register</c>.</summary>
    public async Task Register(HttpContext context)
    {
        var identity = AgentIdentity.Of(context);
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var (said, named) = Registration(body);
        var registration = identity.ApplyTo(said);
        if (!await body.IsGood(context) || !await identity.IsOwn(context, named)) return;
        var reply = await Grain(identity).Register(registration);
        if (reply.Refusal is { } refusal)
        {
            await ProblemAnswer.Write(context, refusal);
            return;
        }

        await Answer.Json(context, StatusCodes.Status200OK, json =>
        {
            json.WriteStartObject();
            json.WriteString("worker_id", identity.Worker.Value);
            json.WriteString("state", WireNames<WorkerState>.Name(reply.View!.State));
            json.WriteNumber("heartbeat_interval_s", Math.Max(1, (int)settings.WorkerHeartbeat.TotalSeconds));
            json.WriteNumber("offline_after_s", Math.Max(1, (int)settings.WorkerOfflineAfter.TotalSeconds));
            json.WriteNumber("lease_ms", Math.Max(1, (long)settings.WorkerFailoverGrace.TotalMilliseconds));
            json.WriteString("channel", "/ws/agents/" + identity.Worker.Value);
            json.WriteEndObject();
        });
    }

    /// <summary>Handles <c>POST /api/v1/agent/heartbeat</c>.</summary>
    public async Task Heartbeat(HttpContext context)
    {
        var identity = AgentIdentity.Of(context);
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var (said, named) = Life(body);
        var heartbeat = said with { WorkerId = identity.Worker.Value };
        if (!await body.IsGood(context) || !await identity.IsOwn(context, named)) return;
        var reply = await Grain(identity).Heartbeat(heartbeat);
        if (reply.State is null) await NotRegistered(context);
        else await Answer.Json(context, StatusCodes.Status200OK, reply);
    }

    /// <summary>Reads a registration request and the optional worker ID in its body.</summary>
    public static (AgentRegistration Said, string? Worker) Registration(JsonBody body) => (
        new()
        {
            WorkerId = "",
            Capabilities = [.. body.Names("capabilities",
                "The capabilities that the worker offers to steps", MaxItems, MaxName, required: true) ?? []],
            NetworkSegment = body.Name("network_segment", "The network segment", MaxName, required: true) ?? "",
            Environments = [.. body.Several<TargetEnvironment>("environments", "The environments that the worker serves", 3, MaxName, "each item", required: true)],
            MaxConcurrency = body.Integer("max_concurrency", "Maximum number of concurrent runs (default: 1)", 1, MaxConcurrency) ?? 1,
            Version = body.Name("version", "The worker version", MaxName),
            Labels = Labels(body),
            Sandbox = [.. body.Names("sandbox", "The sandbox profiles that this machine supports", MaxItems, MaxName) ?? []],
        },
        Worker(body));

    /// <summary>Reads a heartbeat request and the optional worker ID in its body.</summary>
    public static (AgentHeartbeat Said, string? Worker) Life(JsonBody body) => (
        new()
        {
            WorkerId = "",
            State = body.OneOf<WorkerState>("state", "The state that the worker reports"),
            CurrentLoad = body.Integer("current_load", "Current run count", 0, MaxConcurrency * 10, required: true) ?? 0,
            Sessions = Held(body),
        },
        Worker(body));

    /// <summary>Handles <c>POST /api/v1/agent/{worker_id}/drain</c>.</summary>
    public Task Drain(HttpContext context) => Change(context, (worker, identity) => worker.Drain(identity.Actor, "requested by the worker"));

    /// <summary>Handles <c>DELETE /api/v1/agent/{worker_id}</c>.</summary>
    public Task Unregister(HttpContext context) => Change(context, (worker, _) => worker.Unregister());

    public static Task NotRegistered(HttpContext context) =>
        ProblemAnswer.Write(context, ApiError.WorkerNotRegistered, "Register first: POST /api/v1/agent/register.");

    private async Task Change(HttpContext context, Func<IAgentPort, AgentIdentity, Task<WorkerReply>> change)
    {
        var identity = AgentIdentity.Of(context);
        if (!await identity.IsOwn(context, context.Request.RouteValues["worker_id"] as string)) return;
        var worker = Grain(identity);
        if (await worker.View() is null)
        {
            await NotRegistered(context);
            return;
        }

        var reply = await change(worker, identity);
        if (reply.Refusal is { } refusal) await ProblemAnswer.Write(context, refusal);
        else if (reply.View is { } view) await Answer.Json(context, StatusCodes.Status200OK, view);
        else context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private static string? Worker(JsonBody body) => body.Name("worker_id", "Must match the name in the client certificate", MaxName);

    private static ImmutableSortedDictionary<string, string> Labels(JsonBody body)
    {
        var labels = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        if (body.Element("labels", LabelShape) is not { } given) return labels.ToImmutable();
        foreach (var label in given.EnumerateObject())
        {
            if (label.Value.ValueKind != JsonValueKind.String || label.Name.Length > MaxName || label.Value.GetString()!.Length > MaxName)
                body.Fail("labels", $"each value must be a string of at most {MaxName} characters");
            else
                labels[label.Name] = label.Value.GetString()!;
        }

        if (labels.Count > MaxItems) body.Fail("labels", $"must have at most {MaxItems} entries");
        return labels.ToImmutable();
    }

    private static ImmutableArray<HeldSession> Held(JsonBody body)
    {
        if (body.Element("sessions", HeldShape) is not { } given) return [];
        if (given.GetArrayLength() > MaxHeld)
        {
            body.Fail("sessions", $"must have at most {MaxHeld} items");
            return [];
        }

        var held = ImmutableArray.CreateBuilder<HeldSession>(given.GetArrayLength());
        foreach (var item in given.EnumerateArray())
        {
            if (
                item.ValueKind == JsonValueKind.Object
                && item.TryGetProperty("session_id", out var session)
                && session.ValueKind == JsonValueKind.Number
                && session.TryGetInt64(out var number)
                && number > 0
                && item.TryGetProperty("assignment_id", out var assignment)
                && assignment.ValueKind == JsonValueKind.String
                && assignment.GetString() is { Length: > 0 and <= MaxName } id
            )
                held.Add(
                    new HeldSession(
                        new SessionId(number),
                        new AssignmentId(id),
                        item.TryGetProperty("waits", out var waits) && waits.ValueKind == JsonValueKind.True
                    )
                );
            else
                body.Fail("sessions", "each item must be {session_id, assignment_id}");
        }

        return held.ToImmutable();
    }

    private IAgentPort Grain(AgentIdentity identity) => clients.Of(identity).Port;
}
