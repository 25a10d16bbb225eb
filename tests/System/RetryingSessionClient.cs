using System.Net;
using System.Text.Json.Nodes;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests;

/// <summary>Performs user actions over HTTP, and retries while the server is being killed and restarted.</summary>
internal sealed class RetryingSessionClient(Func<string, HttpClient> createClient, RunningInstallation? installation = null) : IDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(3);
    private readonly HttpClient _operator = createClient("operator");
    private readonly HttpClient _approver = createClient("approver");
    private readonly HttpClient _secondApprover = createClient("approver2");
    private readonly HttpClient _admin = createClient("admin");

    internal RetryingSessionClient(RunningInstallation installation)
        : this(installation.CreateClient, installation)
    {
    }

    internal async Task PutRunbookAsync(string id, string yaml)
    {
        using var content = new StringContent(yaml, Encoding.UTF8, "application/yaml");
        using var response = await _admin.PutAsync(new Uri($"/api/v1/runbooks/{id}", UriKind.Relative), content);
        response.StatusCode.ShouldBeOneOf([HttpStatusCode.OK, HttpStatusCode.Created], await response.Content.ReadAsStringAsync());
    }

    /// <summary>Starts a session. Retries with the same idempotency key until the server responds.</summary>
    internal async Task<long> StartSessionAsync(string ticket, string runbook, string profile, JsonObject? inputs = null, bool approveOnce = false)
    {
        var creation = BuildCreateRequest(ticket, runbook, profile, inputs);
        if (approveOnce) creation["approve_once"] = true;
        var session = await SendWithRetryAsync(
            _operator,
            HttpMethod.Post,
            "/api/v1/executions",
            creation,
            HttpStatusCode.Created,
            key: "start-" + ticket
        );
        return session["session_id"]!.GetValue<long>();
    }

    internal Task<JsonNode> ApproveStepAsync(long session, int step, bool approved = true, string voter = "approver") =>
        SendWithRetryAsync(
            voter == "approver" ? _approver : _secondApprover,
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

    /// <summary>Casts every vote that the pending request of a waiting session needs.</summary>
    internal async Task ApprovePendingRequestAsync(JsonNode session)
    {
        var (run, step) = (session["session_id"]!.GetValue<long>(), session["current_step"]!.GetValue<int>());
        var needsTwo = session["approvals"]!.AsArray()
            .Any(approval => (approval!["state"]!.ToString() is "pending" or "notified") && approval["quorum"]!.ToString().StartsWith('2'));
        await ApproveStepAsync(run, step);
        if (needsTwo) await ApproveStepAsync(run, step, voter: "approver2");
    }

    internal Task<JsonNode> SendDirectiveAsync(long session, string directive) =>
        SendWithRetryAsync(
            _operator,
            HttpMethod.Post,
            $"/api/v1/executions/{session}/directive",
            new() { ["directive"] = directive, ["reason"] = "system test" },
            HttpStatusCode.OK,
            toleratedStatus: HttpStatusCode.Conflict
        );

    internal Task<JsonNode> PauseSessionAsync(long session) =>
        SendWithRetryAsync(
            _operator,
            HttpMethod.Post,
            $"/api/v1/executions/{session}/pause",
            new() { ["reason"] = "system test" },
            HttpStatusCode.OK,
            toleratedStatus: HttpStatusCode.Conflict
        );

    internal Task<JsonNode> CancelSessionAsync(long session) =>
        SendWithRetryAsync(
            _operator,
            HttpMethod.Post,
            $"/api/v1/executions/{session}/cancel",
            new() { ["reason"] = "system test" },
            HttpStatusCode.OK,
            toleratedStatus: HttpStatusCode.Conflict
        );

    internal Task<JsonNode> GetWorkerAsync(string id) =>
        SendWithRetryAsync(_operator, HttpMethod.Get, $"/api/v1/workers/{id}", null, HttpStatusCode.OK, toleratedStatus: HttpStatusCode.NotFound);

    internal Task<JsonNode> SendAsAdminAsync(HttpMethod method, string path, JsonObject body) =>
        SendWithRetryAsync(_admin, method, path, body, HttpStatusCode.OK);

    /// <summary>Sends one request without retries and returns the response, regardless of its status.</summary>
    internal Task<HttpResponseMessage> SendWithoutRetryAsync(
        HttpMethod method, string path, JsonObject? body, string? key = null, string? prefer = null) =>
        SendRequestAsync(
            path.EndsWith("/approve", StringComparison.Ordinal) ? _approver : _operator,
            method,
            path,
            body,
            key ?? Guid.NewGuid().ToString("N"),
            prefer,
            CancellationToken.None
        );

    internal static JsonObject BuildCreateRequest(string ticket, string runbook, string profile = "dev-flex", JsonObject? inputs = null) =>
        new()
        {
            ["ticket_id"] = ticket,
            ["runbook_id"] = runbook,
            ["environment_profile"] = profile,
            ["inputs"] = inputs?.DeepClone() ?? new JsonObject(),
        };

    /// <summary>Waits for an event of the given type and returns all events up to and including it.</summary>
    internal async Task<List<JsonNode>> WaitForEventAsync(long session, string eventType)
    {
        var events = await ReadEventsUntilAsync(session, e => e["event"]!.GetValue<string>() == eventType);
        events[^1]["event"]!.GetValue<string>().ShouldBe(eventType, $"session {session} ended without it: {string.Join('\n', events.TakeLast(8))}");
        return events;
    }

    /// <summary>Waits until the session is paused and returns all events up to that point.</summary>
    internal async Task<List<JsonNode>> WaitForPauseAsync(long session)
    {
        var events = await ReadEventsUntilAsync(session, e => e["payload"]?["to"]?.ToString() == "paused");
        events[^1]["payload"]!["to"]!.ToString().ShouldBe("paused", $"session {session} ended without a pause");
        return events;
    }

    internal Task<JsonNode> GetSessionAsync(long session) => SendWithRetryAsync(_operator, HttpMethod.Get, $"/api/v1/executions/{session}", null, HttpStatusCode.OK);

    /// <summary>Returns the session when it has ended or needs a person. Reading it again and again would take much of the server's time.</summary>
    internal Task<JsonNode> WaitUntilSettledAsync(long session) => new Poller(WaitTimeout, TimeSpan.FromMilliseconds(20)).ReadUntilAsync(
        async () =>
        {
            var view = await GetSessionAsync(session);
            if (!IsSettled(view["state"]))
                await ReadEventsUntilAsync(session, e => IsSettled(e["payload"]?["to"]), after: view["last_event_seq"]!.GetValue<long>());
            return view;
        },
        view => IsSettled(view["state"]));

    /// <summary>Long-polls the session's events until one matches or the session ends, and returns all events received.</summary>
    internal async Task<List<JsonNode>> ReadEventsUntilAsync(long session, Func<JsonNode, bool> predicate, long after = 0)
    {
        var events = new List<JsonNode>();
        using var timeout = new CancellationTokenSource(WaitTimeout);
        while (true)
        {
            if (timeout.IsCancellationRequested)
                throw new TimeoutException($"session {session} did not come that far within {WaitTimeout}\n{await DescribeStuckSessionAsync(session, events)}");
            var since = events.Count == 0 ? after : events[^1]["event_id"]!.GetValue<long>();
            var page = await SendWithRetryAsync(
                _operator,
                HttpMethod.Get,
                $"/api/v1/executions/{session}/events?since={since}&limit=1000&wait=20",
                null,
                HttpStatusCode.OK
            );
            foreach (var sessionEvent in page["events"]!.AsArray())
            {
                events.Add(sessionEvent!);
                if (predicate(sessionEvent!)) return events;
            }

            if (page["end"]!.GetValue<bool>()) return events;
        }
    }

    internal Task<List<JsonNode>> WaitForEndAsync(long session) => ReadEventsUntilAsync(session, _ => false);

    private static bool IsSettled(JsonNode? state) => $"{state}" is "waiting_for_approval" or "paused" or "completed" or "failed";

    /// <summary>Returns diagnostics for a stuck session: its <c>why</c> response, its last events and the end of each process log.</summary>
    private async Task<string> DescribeStuckSessionAsync(long session, List<JsonNode> events)
    {
        var why = await SendWithRetryAsync(_operator, HttpMethod.Get, $"/api/v1/executions/{session}/why", null, HttpStatusCode.OK);
        var workers = installation?.WorkerProcesses.Select(w =>
            $"{w.Key}: {(w.Value.HasExited ? $"ended with {w.Value.ExitCode}" : "runs")}\n{installation.ReadLogTail(w.Key)}"
        )
            ?? [];
        return string.Join(
            '\n',
            [
                $"why: {why.ToJsonString()}",
                .. events.TakeLast(5).Select(e => e.ToJsonString()),
                .. workers,
                "api:",
                installation?.ReadLogTail("api") ?? "(its own log)",
            ]
        );
    }

    public void Dispose()
    {
        _operator.Dispose();
        _approver.Dispose();
        _secondApprover.Dispose();
        _admin.Dispose();
    }

    // Retries while the server is down or not ready. Every retry uses the same idempotency key.
    private async Task<JsonNode> SendWithRetryAsync(
        HttpClient http,
        HttpMethod method,
        string path,
        JsonObject? body,
        HttpStatusCode expected,
        string? key = null,
        HttpStatusCode? toleratedStatus = null
    )
    {
        key ??= Guid.NewGuid().ToString("N");
        var text = "";
        var poller = new Poller(WaitTimeout, TimeSpan.FromMilliseconds(100));
        await poller.UntilAsync(async cancellationToken =>
        {
            try
            {
                using var response = await SendRequestAsync(http, method, path, body, key, null, cancellationToken);
                text = await response.Content.ReadAsStringAsync(cancellationToken);
                var busy = response.StatusCode is HttpStatusCode.ServiceUnavailable or HttpStatusCode.TooManyRequests
                    || (response.StatusCode == HttpStatusCode.Conflict && text.Contains("idempotency_in_progress", StringComparison.Ordinal));
                if (busy) return false;
                var log = response.StatusCode == HttpStatusCode.InternalServerError ? installation?.ReadLogTail("api") : null;
                if (response.StatusCode != toleratedStatus) response.StatusCode.ShouldBe(expected, $"{method} {path}: {text}\n{log}");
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

    private static async Task<HttpResponseMessage> SendRequestAsync(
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
