using Cavra.Actors.Evidence.Controls;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Evidence.Logins;

/// <summary>
/// Reads host logs from the output of <c>rb-host-logins</c> runs, and reports the hosts whose logs were not collected completely.
/// </summary>
internal sealed class RunLogReader(LoginLog log, TimeSpan clockTolerance)
{
    private const string UnreadableMarker = "unreadable log file: ";
    private const int DefaultDays = 2;

    private readonly Dictionary<string, (long Run, bool HasFailed)> _lastAttempts = new(StringComparer.Ordinal);

    /// <summary>An error message for each host whose latest log collection failed without any output.</summary>
    public IEnumerable<string> FailedHosts => _lastAttempts.Where(a => a.Value.HasFailed).OrderBy(a => a.Key, StringComparer.Ordinal)
        .Select(a => $"run {a.Value.Run} could not read the log of {a.Key}. Fix the cause and run {HostLogins.ReadingRunbook} again.");

    /// <summary>Reads the host logs in one session's output.</summary>
    public void Read(RunRecord run)
    {
        var id = run.Manifest.SessionId;
        var outputs = new Dictionary<string, HostOutput>(StringComparer.Ordinal);
        var states = new Dictionary<string, string>(StringComparer.Ordinal);
        var since = DateTimeOffset.MinValue;
        foreach (var stored in run.Events)
        {
            using var document = JsonDocument.Parse(stored.Payload);
            var payload = document.RootElement;
            if (stored.EventType == EventTypes.SessionCreated) since = stored.CreatedAt.AddDays(-GetDays(payload));
            else if (stored.EventType == EventTypes.StepOutput && RunStory.Text(payload, "chunk_type") == "stdout") Append(outputs, stored, payload);
            else if (stored.EventType == EventTypes.StepHosts)
            {
                foreach (var host in RunStory.Items(payload, "hosts")) states[RunStory.Text(host, "host")] = RunStory.Text(host, "state");
            }
            else if (RunStory.Member(payload, "truncated").ValueKind == JsonValueKind.True)
                log.Report($"run {id}: the output of step {stored.StepNumber} was truncated. Collect logs from fewer hosts or for fewer days in each run.");
        }

        foreach (var (host, output) in outputs) ReadOutput($"run {id}, {(host.Length > 0 ? host : "output")}", host, output, since);
        foreach (var (host, state) in states)
        {
            var (hasFailed, hasOutput) = (state != "succeeded", outputs.ContainsKey(host));
            if (hasFailed && hasOutput) log.Report($"run {id} read only part of the log of {host}: the step's state on that host is {state}");
            if (_lastAttempts.GetValueOrDefault(host).Run < id) _lastAttempts[host] = (id, hasFailed && !hasOutput);
        }
    }

    private static int GetDays(JsonElement created) =>
        int.TryParse(RunStory.Member(RunStory.Member(created, "inputs"), "days").ToString(), CultureInfo.InvariantCulture, out var days)
            ? Math.Clamp(days, 0, 10_000)
            : DefaultDays;

    private static void Append(Dictionary<string, HostOutput> outputs, StoredEvent stored, JsonElement payload)
    {
        var host = RunStory.Text(payload, "host");
        if (!outputs.TryGetValue(host, out var output)) outputs[host] = output = new();
        output.Text.Append(RunStory.Text(payload, "data"));
        output.PrintedAt = stored.CreatedAt;
    }

    private void ReadOutput(string source, string host, HostOutput output, DateTimeOffset since)
    {
        var lines = output.Text.ToString().Split('\n');
        foreach (var line in lines.Where(l => l.StartsWith(UnreadableMarker, StringComparison.Ordinal)))
            log.Report($"{source}: {line}. Give the SSH user permission to read the log.");
        log.Read(source, lines, host.Length > 0 ? host : null, (index, hostLog, at) =>
        {
            // A line cannot be newer than the event that contains it, so a later timestamp means that the host's clock is ahead.
            if (at > output.PrintedAt + clockTolerance) hostLog.Ahead = at - output.PrintedAt;
            // The runbook prints the journal's oldest line followed by only the requested days, so that first line does not prove earlier
            // coverage.
            return index == 0 && at < since ? since : at;
        });
    }

    private sealed class HostOutput
    {
        public StringBuilder Text { get; } = new();

        public DateTimeOffset PrintedAt { get; set; }
    }
}
