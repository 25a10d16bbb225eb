using System.Net;
using System.Text.Json.Nodes;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests;

/// <summary>Performs user actions over HTTP, and retries while the server is being killed and restarted.</summary>
internal sealed class SessionClient(Func<string, HttpClient> client, RunningInstallation? installation = null) : IDisposable
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(3);
    private readonly HttpClient _operator = client("operator");
    private readonly HttpClient _approver = client("approver");
    private readonly HttpClient _second = client("approver2");
    private readonly HttpClient _admin = client("admin");

    internal SessionClient(RunningInstallation installation)
        : this(installation.Client, installation)
    {
    }

    internal async Task Put(string id, string yaml)
    {
        using var content = new StringContent(yaml, Encoding.UTF8, "application/yaml");
        using var answer = await _admin.PutAsync(new Uri($"/api/v1/runbooks/{id}", UriKind.Relative), content);
        answer.StatusCode.ShouldBeOneOf([HttpStatusCode.OK, HttpStatusCode.Created], await answer.Content.ReadAsStringAsync());
    }

    /// <summary>Starts a session. Retries with the same idempotency key until the server responds.</summary>
    internal async Task<long> Start(string ticket, string runbook, string profile, JsonObject? inputs = null, bool approveOnce = false)
    {
        var creation = Creation(ticket, runbook, profile, inputs);
        if (approveOnce) creation["approve_once"] = true;
        var session = await Send(
            _operator,
            HttpMethod.Post,
            "/api/v1/executions",
            creation,
            HttpStatusCode.Created,
            key: "start-" + ticket
        );
        return session["session_id"]!.GetValue<long>();
    }

    internal Task<JsonNode> Approve(long session, int step, bool approved = true, string voter = "approver") =>
        Send(
            voter == "approver" ? _approver : _second,
            HttpMethod.Post,
            $"/api/v1/executions/{session}/approve",
            new()
            {
                ["step_number"] = step,
                ["approved"] = approved,
                ["notes"] = "looked at it",
            },
            HttpStatusCode.OK
        );

    internal Task<JsonNode> Directive(long session, string directive) =>
        Send(
            _operator,
            HttpMethod.Post,
            $"/api/v1/executions/{session}/directive",
            new() { ["directive"] = directive, ["reason"] = "system test" },
            HttpStatusCode.OK,
            tolerate: HttpStatusCode.Conflict
        );

    internal Task<JsonNode> Pause(long session) =>
        Send(
            _operator,
            HttpMethod.Post,
            $"/api/v1/executions/{session}/pause",
            new() { ["reason"] = "system test" },
            HttpStatusCode.OK,
            tolerate: HttpStatusCode.Conflict
        );

    internal Task<JsonNode> Cancel(long session) =>
        Send(
            _operator,
            HttpMethod.Post,
            $"/api/v1/executions/{session}/cancel",
            new() { ["reason"] = "system test" },
            HttpStatusCode.OK,
            tolerate: HttpStatusCode.Conflict
        );

    internal Task<JsonNode> Worker(string id) =>
        Send(_operator, HttpMethod.Get, $"/api/v1/workers/{id}", null, HttpStatusCode.OK, tolerate: HttpStatusCode.NotFound);

    internal Task<JsonNode> Admin(HttpMethod method, string path, JsonObject body) => Send(_admin, method, path, body, HttpStatusCode.OK);

    /// <summary>Sends one request without retries and returns the response, regardless of its status.</summary>
    internal Task<HttpResponseMessage> Try(HttpMethod method, string path, JsonObject? body, string? key = null, string? prefer = null) =>
        Once(
            path.EndsWith("/approve", StringComparison.Ordinal) ? _approver : _operator,
            method,
            path,
            body,
            key ?? Guid.NewGuid().ToString("N"),
            prefer,
            CancellationToken.None
        );

    internal static JsonObject Creation(string ticket, string runbook, string profile = "dev-flex", JsonObject? inputs = null) =>
        new()
        {
            ["ticket_id"] = ticket,
            ["runbook_id"] = runbook,
            ["environment_profile"] = profile,
            ["inputs"] = inputs?.DeepClone() ?? new JsonObject(),
        };

    /// <summary>Waits for an event of the given type and returns all events up to and including it.</summary>
    internal async Task<List<JsonNode>> FollowTo(long session, string name)
    {
        var events = await Follow(session, e => e["event"]!.GetValue<string>() == name);
        events[^1]["event"]!.GetValue<string>().ShouldBe(name, $"session {session} ended without it: {string.Join('\n', events.TakeLast(8))}");
        return events;
    }

    /// <summary>Waits until the session is paused and returns all events up to that point.</summary>
    internal async Task<List<JsonNode>> FollowToPause(long session)
    {
        var events = await Follow(session, e => e["payload"]?["to"]?.ToString() == "paused");
        events[^1]["payload"]!["to"]!.ToString().ShouldBe("paused", $"session {session} ended without a pause");
        return events;
    }

    internal Task<JsonNode> Get(long session) => Send(_operator, HttpMethod.Get, $"/api/v1/executions/{session}", null, HttpStatusCode.OK);

    /// <summary>Long-polls the session's events until one matches or the session ends, and returns all events received.</summary>
    internal async Task<List<JsonNode>> Follow(long session, Func<JsonNode, bool> until)
    {
        var seen = new List<JsonNode>();
        using var bound = new CancellationTokenSource(Bound);
        while (true)
        {
            if (bound.IsCancellationRequested)
                throw new TimeoutException($"session {session} did not come that far within {Bound}\n{await Explain(session, seen)}");
            var since = seen.Count == 0 ? 0 : seen[^1]["event_id"]!.GetValue<long>();
            var page = await Send(
                _operator,
                HttpMethod.Get,
                $"/api/v1/executions/{session}/events?since={since}&limit=1000&wait=20",
                null,
                HttpStatusCode.OK
            );
            foreach (var one in page["events"]!.AsArray())
            {
                seen.Add(one!);
                if (until(one!)) return seen;
            }

            if (page["end"]!.GetValue<bool>()) return seen;
        }
    }

    internal Task<List<JsonNode>> FollowToEnd(long session) => Follow(session, _ => false);

    /// <summary>Returns diagnostics for a stuck session: its <c>why</c> response, its last events and the end of each process log.</summary>
    private async Task<string> Explain(long session, List<JsonNode> seen)
    {
        var why = await Send(_operator, HttpMethod.Get, $"/api/v1/executions/{session}/why", null, HttpStatusCode.OK);
        var workers = installation?.Workers.Select(w =>
            $"{w.Key}: {(w.Value.HasExited ? $"ended with {w.Value.ExitCode}" : "runs")}\n{installation.LogTail(w.Key)}"
        )
            ?? [];
        return string.Join(
            '\n',
            [
                $"why: {why.ToJsonString()}",
                .. seen.TakeLast(5).Select(e => e.ToJsonString()),
                .. workers,
                "api:",
                installation?.LogTail("api") ?? "(its own log)",
            ]
        );
    }

    public void Dispose()
    {
        _operator.Dispose();
        _approver.Dispose();
        _second.Dispose();
        _admin.Dispose();
    }

    // Retries while the server is down or not ready. Every retry uses the same idempotency key.
    private async Task<JsonNode> Send(
        HttpClient http,
        HttpMethod method,
        string path,
        JsonObject? body,
        HttpStatusCode expected,
        string? key = null,
        HttpStatusCode? tolerate = null
    )
    {
        key ??= Guid.NewGuid().ToString("N");
        var text = "";
        var poller = new Poller(Bound, TimeSpan.FromMilliseconds(100));
        await poller.UntilAsync(async cancellationToken =>
        {
            try
            {
                using var answer = await Once(http, method, path, body, key, null, cancellationToken);
                text = await answer.Content.ReadAsStringAsync(cancellationToken);
                var busy = answer.StatusCode is HttpStatusCode.ServiceUnavailable or HttpStatusCode.TooManyRequests
                    || (answer.StatusCode == HttpStatusCode.Conflict && text.Contains("idempotency_in_progress", StringComparison.Ordinal));
                if (busy) return false;
                var log = answer.StatusCode == HttpStatusCode.InternalServerError ? installation?.LogTail("api") : null;
                if (answer.StatusCode != tolerate) answer.StatusCode.ShouldBe(expected, $"{method} {path}: {text}\n{log}");
                return true;
            }
            catch (HttpRequestException)
            {
                // The server is down and will restart soon.
                return false;
            }
        }, $"the server to accept {method} {path}");
        return JsonNode.Parse(text)!;
    }

    private static async Task<HttpResponseMessage> Once(
        HttpClient http,
        HttpMethod method,
        string path,
        JsonObject? body,
        string key,
        string? prefer,
        CancellationToken cancellationToken
    )
    {
        using var request = new HttpRequestMessage(method, new Uri(path, UriKind.Relative));
        if (body is not null) request.Content = new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
        if (method == HttpMethod.Post) request.Headers.Add("Idempotency-Key", key);
        if (prefer is not null) request.Headers.Add("Prefer", prefer);
        return await http.SendAsync(request, cancellationToken);
    }
}
