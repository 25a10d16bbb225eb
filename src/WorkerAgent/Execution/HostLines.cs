using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution.Connections;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>
/// Splits the standard output of a multi-host process (<see cref="ConnectorLaunch.TellsOfHosts"/>) into one stream per host, and collects
/// each host's result.
/// </summary>
internal sealed class HostLines : IDisposable
{
    /// <summary>Longer lines are not parsed as events. They are passed through as ordinary output.</summary>
    private const int LongestLine = 256 * 1024;

    private readonly StepRun _step;
    private readonly OutputPump _pump;
    private readonly Dictionary<string, HostFacts> _hosts;

    // Both buffers hold unredacted output, so they are pinned to prevent GC copies and cleared on disposal.
    private readonly byte[] _line = GC.AllocateUninitializedArray<byte>(LongestLine, pinned: true);
    private readonly byte[] _text = GC.AllocateUninitializedArray<byte>(LongestLine, pinned: true);

    private ConnectorCall? _call;

    internal HostLines(StepRun step, ImmutableArray<PlannedHost> hosts, OutputPump pump)
    {
        (_step, _pump, Hosts) = (step, pump, hosts);
        var tail = FoundOutputs.AreWanted(step) ? Expectation.TailCharacters : SandboxStepExecutor.ResultTailCharacters;
        _hosts = hosts.ToDictionary(
            h => h.Name, h => new HostFacts(new OutputStream("stdout", tail, step.Redactor.Open(), h.Name), new(step)), StringComparer.Ordinal);
    }

    internal ImmutableArray<PlannedHost> Hosts { get; }

    /// <summary>Whether the process reported an event for any host.</summary>
    internal bool Told => _hosts.Values.Any(h => h.IsTold);

    /// <summary>Records why the last connection through a host's jump hosts failed. The process only sees a closed connection.</summary>
    internal void SetRouteFailure(string host, RouteFailure? failure)
    {
        if (_hosts.TryGetValue(host, out var facts))
            facts.RouteFailure = failure;
    }

    /// <summary>Reads the process's output to the end. Lines that are not host events go to <paramref name="rest"/>.</summary>
    internal async Task Pump(Stream source, OutputStream rest, ConnectorCall call)
    {
        _call = call;
        var begin = Encoding.UTF8.GetBytes(call.Nonce + " ");
        foreach (var host in _hosts.Values)
            _pump.Open(host.Output);
        _pump.Open(rest);
        var length = 0;
        while (await source.ReadAsync(_line.AsMemory(length)) is var read and > 0)
        {
            length += read;
            var taken = 0;
            while (_line.AsSpan(taken, length - taken).IndexOf((byte)'\n') is var end and >= 0)
            {
                await Take(_line.AsMemory(taken, end + 1), begin, rest);
                taken += end + 1;
            }

            if (taken == 0 && length == _line.Length)
            {
                await _pump.Take(rest, _line);
                taken = length;
            }

            _line.AsSpan(taken, length - taken).CopyTo(_line);
            length -= taken;
        }

        await _pump.Take(rest, _line.AsMemory(0, length));
        await _pump.Close(rest);
        foreach (var host in _hosts.Values)
            await _pump.Close(host.Output);
    }

    /// <summary>Returns each host's result after the process has exited.</summary>
    /// <param name="end">The result of the process as a whole.</param>
    internal IReadOnlyDictionary<string, StepEnd> Ends(StepEnd end) =>
        Hosts.ToDictionary(h => h.Name, h => EndOf(h, _hosts[h.Name], end) with { TreeGone = end.TreeGone, ExecutionMs = end.ExecutionMs });

    public void Dispose()
    {
        Array.Clear(_line);
        Array.Clear(_text);
        foreach (var host in _hosts.Values)
            host.Output.Dispose();
    }

    private StepEnd EndOf(PlannedHost host, HostFacts facts, StepEnd end)
    {
        // Killing the local process does not stop work that is in progress on the host, so the outcome is unknown.
        if (facts.IsBusy && facts.End is null)
            return Failed(StepOutcome.Unknown, end.Reason ?? StepReason.ConnectionLost,
                $"the command may still be running on {host.Name}: {end.Detail}");
        // Drop the standard error tail. The detail already names the error, and the last line is only a fragment of a source excerpt or a
        // hint.
        if (!Told && end.Outcome != StepOutcome.Succeeded)
            return end with { StderrTail = "" };
        switch (facts.End)
        {
            case "ok" when end.Reason == StepReason.ExitCode && _hosts.Values.All(other => other.End == "ok"):
                return Failed(StepOutcome.Failed, StepReason.ExitCode, $"no host reported a failure, but the process failed: {end.Detail}");
            case "ok":
                var found = FoundOutputs.Of(_step, () => facts.Output.Tail(Expectation.TailCharacters), out var missing);
                return missing is null
                    ? new StepEnd
                    {
                        Outcome = StepOutcome.Succeeded,
                        Outputs = found,
                        Detail = facts.Detail,
                        StdoutTail = facts.Output.Tail(SandboxStepExecutor.ResultTailCharacters),
                    }
                    : Failed(StepOutcome.Failed, StepReason.ExpectationFailed, missing);
            case "failed":
                return Failed(StepOutcome.Failed, StepReason.ExitCode, facts.Detail);
            case "unreachable" when facts.HasWorked:
                return Failed(StepOutcome.Unknown, StepReason.ConnectionLost, $"the connection to {host.Name} was lost: {facts.Detail}");
            case "stopped" or null when facts.HasWorked:
                return Failed(StepOutcome.Failed, end.Reason ?? StepReason.Cancelled, facts.Detail is { Length: > 0 } detail ? detail : end.Detail);
            case null when end.Reason == StepReason.ExitCode && _hosts.Values.All(other => other.End is null):
                return StepEnd.NotRun(StepReason.ExitCode, $"the process exited before it reached {host.Name}: {end.Detail}");
            case "unreachable" or null when end.Reason is not (StepReason.Timeout or StepReason.Cancelled):
                return DescribeUnreached(host, facts, end);
            default:
                var cause = facts.End == "waiting" ? facts.Detail : "";
                return StepEnd.NotRun(end.Reason ?? StepReason.Cancelled, $"the process exited before it reached {host.Name}{cause}");
        }
    }

    private StepEnd DescribeUnreached(PlannedHost host, HostFacts facts, StepEnd end)
    {
        var said = facts.RouteFailure is { } route ? _step.Redactor.Text(route.Message) : facts.Detail;
        var failure = StepConnectorTable.Of(_step.Planned!).Failure(
            _call! with { Host = host },
            new ConnectorEnd(end.ExitCode, Began: false, Ended: null, said) { Told = facts.IsTold, At = facts.RouteFailure?.JumpHost })!;
        return Failed(failure.Outcome, failure.Reason, failure.Detail);
    }

    private static StepEnd Failed(StepOutcome outcome, StepReason reason, string? detail) =>
        new() { Outcome = outcome, Reason = reason, Detail = detail };

    private async Task Take(ReadOnlyMemory<byte> line, byte[] begin, OutputStream rest)
    {
        if (!line.Span.StartsWith(begin) || Read(line.Span[begin.Length..]) is not var (host, length))
            await _pump.Take(rest, line);
        else if (length > 0)
            await _pump.Take(host.Output, _text.AsMemory(0, length));
    }

    /// <summary>
    /// Parses a host event. Returns its host and the number of text bytes written to <see cref="_text"/>, or null if the line is not an
    /// event.
    /// </summary>
    private (HostFacts Host, int Text)? Read(ReadOnlySpan<byte> json)
    {
        HostFacts? host = null;
        var text = 0;
        try
        {
            var reader = new Utf8JsonReader(json);
            string? field = null;
            while (reader.Read())
            {
                if (reader.TokenType == JsonTokenType.PropertyName)
                    field = reader.GetString();
                else if (reader.TokenType is not (JsonTokenType.True or JsonTokenType.False or JsonTokenType.String))
                    continue;
                else if (field == "host")
                    host = _hosts.GetValueOrDefault(Word(reader));
                else if (field == "text" && reader.TokenType == JsonTokenType.String)
                    text = reader.CopyString(_text);
                else if (field == "omitted")
                    host?.Omitted.Append(Word(reader));
                else if (field == "truncated" && host is not null)
                    text = Encoding.UTF8.GetBytes(host.Omitted.TakeSummary(), _text);
                else if (host is not null)
                    host.Note(field, reader.TokenType == JsonTokenType.True, Word(reader));
            }
        }
        catch (JsonException)
        {
            return null;
        }

        return host is null ? null : (host, text);
    }

    private string Word(Utf8JsonReader value) => value.TokenType == JsonTokenType.String ? _step.Redactor.Text(value.GetString()!) : "";

    /// <summary>The output and status that the process has reported for one host.</summary>
    private sealed class HostFacts(OutputStream output, OmittedText omitted)
    {
        internal OutputStream Output { get; } = output;

        internal OmittedText Omitted { get; } = omitted;

        internal RouteFailure? RouteFailure { get; set; }

        internal bool IsTold { get; private set; }

        internal bool IsBusy { get; private set; }

        /// <summary>Whether any task ran to completion on the host.</summary>
        internal bool HasWorked { get; private set; }

        internal string? End { get; private set; }

        internal string Detail { get; private set; } = "";

        internal void Note(string? field, bool flag, string text)
        {
            IsTold = true;
            // Reset the status when work starts after a final status: it belongs to the command's next playbook.
            if (field == "busy")
                (IsBusy, End, Detail) = flag ? (true, null, "") : (false, End, Detail);
            else if (field == "ran")
                HasWorked |= flag;
            else if (field == "end")
                End = text;
            else if (field == "detail")
                Detail = text;
        }
    }
}
