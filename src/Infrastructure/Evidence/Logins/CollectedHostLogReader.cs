using Cavra.Actors.Evidence.Controls;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Evidence.Logins;

/// <summary>
/// Reads host logs from the output of <c>rb-host-logins</c> runs, and reports the hosts whose logs were not collected completely.
/// </summary>
internal sealed class CollectedHostLogReader(LoginLogCollector log, TimeSpan clockTolerance)
{
    private const string UnreadableMarker = "unreadable log file: ";
    private const int DefaultDays = 2;

    private readonly Dictionary<string, (long Run, bool HasFailed)> _lastAttempts = new(StringComparer.Ordinal);

    /// <summary>An error message for each host whose latest log collection failed without any output.</summary>
    public IEnumerable<string> FailedHostMessages => _lastAttempts.Where(a => a.Value.HasFailed).OrderBy(a => a.Key, StringComparer.Ordinal)
        .Select(a => $"run {a.Value.Run} could not collect the log from {a.Key}. Fix the cause and run the runbook {HostLoginsControl.LogCollectorRunbookId} again.");

    /// <summary>Reads the host logs in one session's output.</summary>
    public void ReadSessionOutput(VerifiedSessionEvidence session)
    {
        var sessionId = session.Manifest.SessionId;
        var outputs = new Dictionary<string, CollectedHostOutput>(StringComparer.Ordinal);
        var states = new Dictionary<string, string>(StringComparer.Ordinal);
        var since = DateTimeOffset.MinValue;
        foreach (var storedEvent in session.Events)
        {
            using var document = JsonDocument.Parse(storedEvent.Payload);
            var payload = document.RootElement;
            if (storedEvent.EventType == EventTypes.SessionCreated) since = storedEvent.CreatedAt.AddDays(-GetRequestedDays(payload));
            else if (storedEvent.EventType == EventTypes.StepOutput && SessionAuditTrail.GetJsonString(payload, "chunk_type") == "stdout")
                AppendOutput(outputs, storedEvent, payload);
            else if (storedEvent.EventType == EventTypes.StepHosts)
            {
                foreach (var host in SessionAuditTrail.GetJsonArray(payload, "hosts"))
                    states[SessionAuditTrail.GetJsonString(host, "host")] = SessionAuditTrail.GetJsonString(host, "state");
            }
            else if (SessionAuditTrail.GetJsonProperty(payload, "truncated").ValueKind == JsonValueKind.True)
                log.ReportProblem($"run {sessionId}: the output of step {storedEvent.StepNumber} was truncated. Collect logs from fewer hosts or for fewer days in each run.");
        }

        foreach (var (host, output) in outputs) ReadHostOutput($"run {sessionId}, {(host.Length > 0 ? host : "output")}", host, output, since);
        foreach (var (host, state) in states)
        {
            var (hasFailed, hasOutput) = (state != "succeeded", outputs.ContainsKey(host));
            if (hasFailed && hasOutput)
                log.ReportProblem($"run {sessionId} collected an incomplete log from {host} because the step did not succeed on that host (state: {state})");
            if (_lastAttempts.GetValueOrDefault(host).Run < sessionId) _lastAttempts[host] = (sessionId, hasFailed && !hasOutput);
        }
    }

    private static int GetRequestedDays(JsonElement createdPayload) =>
        int.TryParse(SessionAuditTrail.GetJsonProperty(SessionAuditTrail.GetJsonProperty(createdPayload, "inputs"), "days").ToString(),
            CultureInfo.InvariantCulture, out var days)
            ? Math.Clamp(days, 0, 10_000)
            : DefaultDays;

    private static void AppendOutput(Dictionary<string, CollectedHostOutput> outputs, StoredEvent storedEvent, JsonElement payload)
    {
        var host = SessionAuditTrail.GetJsonString(payload, "host");
        if (!outputs.TryGetValue(host, out var output)) outputs[host] = output = new();
        output.Text.Append(SessionAuditTrail.GetJsonString(payload, "data"));
        output.PrintedAt = storedEvent.CreatedAt;
    }

    private void ReadHostOutput(string source, string host, CollectedHostOutput output, DateTimeOffset since)
    {
        var lines = output.Text.ToString().Split('\n');
        foreach (var line in lines.Where(l => l.StartsWith(UnreadableMarker, StringComparison.Ordinal)))
            log.ReportProblem($"{source}: {line}. Give the SSH user permission to read the log.");
        log.ReadLines(source, lines, host.Length > 0 ? host : null, (index, hostLog, lineTime) =>
        {
            // A line cannot be newer than the event that contains it, so a later timestamp means that the host's clock is ahead.
            if (lineTime > output.PrintedAt + clockTolerance) hostLog.ClockOffset = lineTime - output.PrintedAt;
            // The runbook prints the journal's oldest line followed by only the requested days, so that first line does not prove earlier
            // coverage.
            return index == 0 && lineTime < since ? since : lineTime;
        });
    }

    private sealed class CollectedHostOutput
    {
        public StringBuilder Text { get; } = new();

        public DateTimeOffset PrintedAt { get; set; }
    }
}
